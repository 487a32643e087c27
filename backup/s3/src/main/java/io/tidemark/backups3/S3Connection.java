package io.tidemark.backups3;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.nio.file.NoSuchFileException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.utils.ThreadFactoryBuilder;

/**
 * The SDK's client for one bucket, with bounded, interruptible calls that fail with an {@link
 * IOException}. Thread-safe.
 *
 * <p>It uses Apache's HTTP client because the JDK's {@code HttpURLConnection} cannot abort a
 * blocked write to a TLS socket.
 */
final class S3Connection implements AutoCloseable {
  /** The limit for a call without a request body, including its retries. */
  static final Duration CALL_TIMEOUT = Duration.ofSeconds(15);

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(4);
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);
  private static final int MAX_ATTEMPTS = 3;

  private final S3Location location;
  private final DefaultCredentialsProvider credentials =
      DefaultCredentialsProvider.builder().build();
  private final S3Client client;

  /**
   * Socket I/O ignores interrupts, so each call runs on one of these threads while its caller
   * waits.
   */
  private final ExecutorService threads =
      Executors.newCachedThreadPool(
          new ThreadFactoryBuilder().threadNamePrefix("tidemark-s3").daemonThreads(true).build());

  S3Connection(S3Location location) {
    S3HttpService.configureUrlConnections();
    this.location = location;
    URI endpoint = location.endpoint();
    // Many S3-compatible servers support neither a host name per bucket nor trailing checksums.
    S3ClientBuilder builder =
        S3Client.builder()
            .region(region(location))
            .credentialsProvider((AwsCredentialsProvider) this::resolveCredentials)
            .forcePathStyle(
                endpoint != null
                    || System.getenv("AWS_ENDPOINT_URL") != null
                    || System.getenv("AWS_ENDPOINT_URL_S3") != null)
            .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .httpClientBuilder(
                new S3HttpService()
                    .createHttpClientBuilder()
                    .connectionTimeout(CONNECT_TIMEOUT)
                    .socketTimeout(READ_TIMEOUT))
            .overrideConfiguration(config ->
                config
                    .apiCallTimeout(CALL_TIMEOUT)
                    .retryStrategy(
                        AwsRetryStrategy.standardRetryStrategy().toBuilder()
                            .maxAttempts(MAX_ATTEMPTS)
                            .build()));
    if (endpoint != null) {
      builder.endpointOverride(endpoint);
    }
    this.client = builder.build();
  }

  /** Unlike the SDK's default, this does not contact the EC2 metadata service. */
  private static Region region(S3Location location) {
    String region = location.region();
    return region != null
        ? Region.of(region)
        : new AwsRegionProviderChain(
                new SystemSettingsRegionProvider(),
                new AwsProfileRegionProvider(),
                () -> Region.US_EAST_1)
            .getRegion();
  }

  private AwsCredentials resolveCredentials() {
    try {
      return credentials.resolveCredentials();
    } catch (SdkClientException e) {
      // The SDK's message has a sentence for each source. Only those about a role or a
      // certificate can be a surprise.
      boolean surprising =
          System.getenv("AWS_ROLE_ARN") != null
              || String.valueOf(e.getMessage()).contains(S3TrustManager.BUNDLE_VARIABLE);
      throw SdkClientException.create(
          "no credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use a role"
              + (surprising ? ": " + e.getMessage() : ""));
    }
  }

  /**
   * Sends a request, and blocks until the response starts.
   *
   * @param verb the action on the object {@code name}, for messages
   */
  <T> T call(String verb, String name, Function<S3Client, T> request) throws IOException {
    Future<T> response;
    try {
      response = threads.submit(() -> request.apply(client));
    } catch (RejectedExecutionException e) {
      throw new IOException(
          "cannot " + verb + " " + location.url(name) + ": the store is closed", e);
    }
    try {
      return response.get();
    } catch (InterruptedException e) {
      response.cancel(true);
      Thread.currentThread().interrupt();
      throw new InterruptedIOException(
          "cannot " + verb + " " + location.url(name) + ": interrupted");
    } catch (ExecutionException e) {
      throw failure(verb, name, Objects.requireNonNull(e.getCause()));
    }
  }

  IOException failure(String verb, String name, Throwable cause) {
    return cause instanceof NoSuchKeyException
        ? new NoSuchFileException(location.url(name))
        : new IOException(
            "cannot " + verb + " " + location.url(name) + ": " + describe(cause), cause);
  }

  private static String describe(Throwable cause) {
    if (cause instanceof ApiCallTimeoutException) {
      return "the request timed out; check the endpoint and the network";
    }
    for (Throwable inner = cause; inner != null; inner = inner.getCause()) {
      if (inner instanceof CertificateException) {
        return String.valueOf(inner.getMessage());
      }
    }
    if (cause instanceof S3Exception e
        && e.awsErrorDetails() != null
        && e.awsErrorDetails().errorCode() != null) {
      String code = e.awsErrorDetails().errorCode();
      return code
          + switch (code) {
            case "NoSuchBucket" -> "; create the bucket, or correct the URL";
            case "AccessDenied", "InvalidAccessKeyId", "SignatureDoesNotMatch" ->
                "; check the credentials and their permissions";
            case "PermanentRedirect", "AuthorizationHeaderMalformed" ->
                "; set the bucket's region with ?region=REGION";
            default -> ": " + e.awsErrorDetails().errorMessage();
          };
    }
    return Objects.requireNonNullElse(cause.getMessage(), cause.toString());
  }

  @Override
  public void close() {
    threads.shutdownNow();
    client.close();
    credentials.close();
  }
}
