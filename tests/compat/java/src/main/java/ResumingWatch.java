import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchResponse;
import io.grpc.Status;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * A prefix watch that survives the loss of a member. jetcd resumes a watch by itself, except after two errors that also occur
 * with etcd. This class reopens the watch after those two and no others, so an unexpected error still fails the check.
 */
final class ResumingWatch {
  final CompletableFuture<Void> created = new CompletableFuture<>();

  private final Watch client;
  private final ByteSequence prefix;
  private final BlockingQueue<String> values = new LinkedBlockingQueue<>();
  private final List<String> errors = new CopyOnWriteArrayList<>();
  private volatile long nextRevision;

  ResumingWatch(Watch client, ByteSequence prefix) {
    this.client = client;
    this.prefix = prefix;
    open();
  }

  /** Waits for an event with this value. Earlier values are skipped, because a retried put may have been applied twice. */
  void awaitValue(String expected, long seconds) throws InterruptedException {
    String value;
    do {
      value = values.poll(seconds, TimeUnit.SECONDS);
      if (value == null) throw new AssertionError("the watch did not deliver the put; its errors: " + errors);
    } while (!value.equals(expected));
  }

  private void open() {
    var options = WatchOption.builder().isPrefix(true).withCreateNotify(true).withRevision(nextRevision).build();
    client.watch(prefix, options, Watch.listener(this::onResponse, this::onError));
  }

  private void onResponse(WatchResponse response) {
    if (nextRevision == 0) nextRevision = response.getHeader().getRevision() + 1;
    created.complete(null);
    for (var event : response.getEvents()) {
      nextRevision = event.getKeyValue().getModRevision() + 1;
      values.add(event.getKeyValue().getValue().toString());
    }
  }

  private void onError(Throwable error) {
    errors.add(error.toString());
    if (isFailoverError(error)) CompletableFuture.runAsync(this::open);
  }

  /**
   * Whether jetcd gives up only because of the status code it sees: UNKNOWN when it writes to a connection that has just
   * closed, and UNAUTHENTICATED when its Authenticate request is interrupted by the failover.
   */
  private static boolean isFailoverError(Throwable error) {
    if (!(error instanceof EtcdException failure)) return false;
    return switch (failure.getErrorCode()) {
      case UNKNOWN -> failure.getCause() instanceof ClosedChannelException;
      case UNAUTHENTICATED -> failure.getCause() != null && isInterruption(Status.fromThrowable(failure.getCause()));
      default -> false;
    };
  }

  private static boolean isInterruption(Status status) {
    return status.getCode() == Status.Code.UNAVAILABLE || status.getCause() instanceof ClosedChannelException;
  }
}
