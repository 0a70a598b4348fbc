import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.grpc.stub.StreamObserver;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The checks of a secure cluster through jetcd. Arguments: client URLs, file of the authority, user, password, lifetime of an
 * unused token in seconds.
 */
public final class Cluster {
  private static final long CHECK_WITHIN_SECONDS = 90;

  private interface Check {
    void run() throws Exception;
  }

  private final String[] words;
  private final Client client;

  private Cluster(String[] words) throws Exception {
    this.words = words;
    this.client = connect(words[3]);
  }

  static void main(String[] words) throws Exception {
    new Cluster(words).run();
    System.exit(0); // the client's threads do not end by themselves
  }

  private Client connect(String password) throws Exception {
    return Client.builder()
        .endpoints(words[0].split(","))
        .sslContext(builder -> builder.trustManager(new File(words[1])))
        .user(bytes(words[2]))
        .password(bytes(password))
        .build();
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }

  private ByteSequence key(String name) {
    return bytes(words[2] + "/" + name);
  }

  private static <T> T get(CompletableFuture<T> answer) throws Exception {
    return answer.get(CHECK_WITHIN_SECONDS, TimeUnit.SECONDS);
  }

  private static void check(String name, Check check) {
    try {
      check.run();
      IO.println("ok " + name);
    } catch (Exception | AssertionError error) {
      IO.println("FAILED " + name + ": " + error.toString().replace('\n', ' '));
    }
  }

  private void next() throws Exception {
    IO.println("next");
    if (IO.readln() == null) System.exit(1);
  }

  private static void expect(Object is, Object wanted) {
    if (!is.equals(wanted)) throw new AssertionError(is + " instead of " + wanted);
  }

  private static void expectRefusal(CompletableFuture<?> answer, String text) throws Exception {
    try {
      get(answer);
    } catch (java.util.concurrent.ExecutionException error) {
      for (Throwable cause = error; cause != null; cause = cause.getCause())
        if (String.valueOf(cause.getMessage()).contains(text)) return;
      throw error;
    }
    throw new AssertionError("no error instead of " + text);
  }

  private String valueOf(String name) throws Exception {
    var kvs = get(client.getKVClient().get(key(name))).getKvs();
    return kvs.isEmpty() ? "(none)" : kvs.getFirst().getValue().toString();
  }

  private void run() throws Exception {
    check("put and get", () -> {
      get(client.getKVClient().put(key("a"), bytes("1")));
      expect(valueOf("a"), "1");
    });
    check("txn", this::txn);
    check("permission denied", () ->
        expectRefusal(client.getKVClient().put(bytes("elsewhere"), bytes("1")), "permission denied"));
    check("wrong password", () -> {
      try (Client stranger = connect("wrong")) {
        expectRefusal(stranger.getKVClient().get(key("a")), "authentication failed, invalid user ID or password");
      }
    });
    check("lock", this::lock);
    check("election", this::election);
    overLostMembers();
  }

  private void txn() throws Exception {
    for (boolean wanted : new boolean[] {true, false}) {
      var answer = get(client.getKVClient().txn()
          .If(new Cmp(key("txn"), Cmp.Op.EQUAL, CmpTarget.version(0)))
          .Then(Op.put(key("txn"), bytes("made"), PutOption.DEFAULT))
          .Else(Op.get(key("txn"), GetOption.DEFAULT))
          .commit());
      expect(answer.isSucceeded(), wanted);
    }
  }

  private long grant(long seconds) throws Exception {
    return get(client.getLeaseClient().grant(seconds)).getID();
  }

  /** The second has the lock only after the first has given it up. */
  private void lock() throws Exception {
    var lock = client.getLockClient();
    var held = get(lock.lock(key("lock"), grant(30)));
    var wanted = lock.lock(key("lock"), grant(30));
    try {
      wanted.get(300, TimeUnit.MILLISECONDS);
      throw new AssertionError("two have one lock");
    } catch (TimeoutException _) {
      get(lock.unlock(held.getKey()));
    }
    get(lock.unlock(get(wanted).getKey()));
  }

  private void election() throws Exception {
    var election = client.getElectionClient();
    var one = get(election.campaign(key("election"), grant(30), bytes("one"))).getLeader();
    var two = election.campaign(key("election"), grant(30), bytes("two"));
    expect(get(election.leader(key("election"))).getKv().getValue().toString(), "one");
    get(election.resign(one));
    get(two);
    expect(get(election.leader(key("election"))).getKv().getValue().toString(), "two");
    get(election.resign(get(two).getLeader()));
  }

  private void overLostMembers() throws Exception {
    long lease = grant(20);
    get(client.getKVClient().put(key("held"), bytes("1"), PutOption.builder().withLeaseId(lease).build()));
    client.getLeaseClient().keepAlive(lease, new StreamObserver<LeaseKeepAliveResponse>() {
      @Override public void onNext(LeaseKeepAliveResponse answer) {}
      @Override public void onError(Throwable error) {}
      @Override public void onCompleted() {}
    });
    var watch = new ResumingWatch(client.getWatchClient(), key("watched/"));
    get(watch.created);
    for (String member : new String[] {"1", "2", "3"}) {
      next(); // this member is killed
      check("watch without member " + member, () -> putAndHear(watch, member));
      next(); // it is back
    }
    Thread.sleep((Long.parseLong(words[4]) + 3) * 1000); // members look for expired tokens once a second
    check("expired token", () -> putAndHear(watch, "late"));
    check("lease kept alive", () -> expect(valueOf("held"), "1"));
  }

  /** Puts a value, again when the member that was asked has gone, and waits for its event. */
  private void putAndHear(ResumingWatch watch, String value) throws Exception {
    long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(CHECK_WITHIN_SECONDS);
    while (true) {
      try {
        client.getKVClient().put(key("watched/" + value), bytes(value)).get(20, TimeUnit.SECONDS);
        break;
      } catch (java.util.concurrent.ExecutionException | TimeoutException error) {
        if (System.nanoTime() > until) throw error;
        Thread.sleep(100);
      }
    }
    watch.awaitValue(value, CHECK_WITHIN_SECONDS);
  }
}
