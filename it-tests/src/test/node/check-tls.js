'use strict';
// Connects with the npm client etcd3 over TLS: node check-tls.js HOST:PORT CA CERTIFICATE KEY
// Prints one line for each finished step; exits with 1 at the first failure.
const fs = require('fs');
const { Etcd3 } = require('etcd3');

const [endpoint, ca, certificate, key] = process.argv.slice(2);
const caCertificate = fs.readFileSync(ca);

async function withCertificate() {
  const client = new Etcd3({
    hosts: `https://${endpoint}`,
    auth: { username: 'alice', password: 'alice' },
    credentials: {
      rootCertificate: caCertificate,
      privateKey: fs.readFileSync(key),
      certChain: fs.readFileSync(certificate),
    },
  });
  await client.put('a-node').value('1');
  if ((await client.get('a-node').string()) !== '1') throw new Error('wrong value');
  client.close();
}

async function withoutCertificate() {
  const client = new Etcd3({
    hosts: `https://${endpoint}`,
    credentials: { rootCertificate: caCertificate },
  });
  try {
    await client.get('a-node').string();
  } catch (expected) {
    return;
  } finally {
    client.close();
  }
  throw new Error('served without a certificate');
}

(async () => {
  await withCertificate();
  console.log('withCertificate ok');
  await withoutCertificate();
  console.log('withoutCertificate ok');
})().catch((error) => {
  console.error(error);
  process.exit(1);
});
