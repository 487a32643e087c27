// Package embed replaces the part of etcd's package of this name that Kubernetes' storage tests use. Instead of starting
// etcd inside the test, it runs the program that $SERVER names.
package embed

import (
	"bufio"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
)

// Config has the settings that the tests set.
type Config struct {
	Name, Dir, InitialCluster             string
	ListenPeerUrls, AdvertisePeerUrls     []url.URL
	ListenClientUrls, AdvertiseClientUrls []url.URL
	ClientTLSInfo                         transport.TLSInfo
	WatchProgressNotifyInterval           time.Duration
	QuotaBackendBytes                     int64
	UnsafeNoFsync                         bool // ignored: members always fsync
	ZapLoggerBuilder                      any  // ignored
}

func NewConfig() *Config { return &Config{Name: "default"} }

func NewZapLoggerBuilder(any) any { return nil }

func (c *Config) InitialClusterFromName(name string) string {
	return name + "=" + c.AdvertisePeerUrls[0].String()
}

func (c *Config) flags() []string {
	flags := []string{
		"--name=" + c.Name, "--data-dir=" + c.Dir, "--initial-cluster=" + c.InitialCluster,
		"--listen-peer-urls=" + c.ListenPeerUrls[0].String(), "--initial-advertise-peer-urls=" + c.AdvertisePeerUrls[0].String(),
		"--listen-client-urls=" + c.ListenClientUrls[0].String(), "--advertise-client-urls=" + c.AdvertiseClientUrls[0].String(),
	}
	if c.WatchProgressNotifyInterval != 0 {
		flags = append(flags, fmt.Sprint("--watch-progress-notify-interval=", c.WatchProgressNotifyInterval))
	}
	if c.QuotaBackendBytes != 0 {
		flags = append(flags, fmt.Sprint("--quota-backend-bytes=", c.QuotaBackendBytes))
	}
	if tls := c.ClientTLSInfo; !tls.Empty() {
		flags = append(flags, "--cert-file="+tls.CertFile, "--key-file="+tls.KeyFile, "--trusted-ca-file="+tls.TrustedCAFile)
	}
	return flags
}

// Etcd is a running member. The tests reach some of its methods through Server and Cluster.
type Etcd struct {
	Server        *Etcd
	config        *Config
	process       *os.Process
	ready, exited chan struct{}
}

func StartEtcd(config *Config) (*Etcd, error) {
	cmd := exec.Command(os.Getenv("SERVER"), config.flags()...)
	output, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	cmd.Stderr = cmd.Stdout
	if err = cmd.Start(); err != nil {
		return nil, err
	}
	e := &Etcd{config: config, process: cmd.Process, ready: make(chan struct{}), exited: make(chan struct{})}
	e.Server = e
	go func() {
		defer close(e.exited)
		ready := false
		for lines := bufio.NewScanner(output); lines.Scan(); {
			switch line := lines.Text(); {
			case !ready && strings.Contains(line, "ready to serve client requests"):
				ready = true
				close(e.ready)
			case !strings.Contains(line, `"level":"info"`):
				fmt.Println("server:", line)
			}
		}
		_ = cmd.Wait() // Close kills it
	}()
	return e, nil
}

func (e *Etcd) ReadyNotify() <-chan struct{} { return e.ready }

func (e *Etcd) Cluster() *Etcd { return e }

func (e *Etcd) ClientURLs() []string { return []string{e.config.AdvertiseClientUrls[0].String()} }

// Err reports nothing: if the member exits, the test's requests fail.
func (e *Etcd) Err() <-chan error {
	none := make(chan error)
	close(none)
	return none
}

func (e *Etcd) Stop() { e.Close() }

func (e *Etcd) Close() {
	_ = e.process.Kill() // it may have exited already
	<-e.exited
}
