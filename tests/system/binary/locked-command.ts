// The command of `lock`, below the launcher and below the executable, which learn in different ways what it inherits.
import assert from "node:assert/strict";
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { Background, until } from "@quorate/tests-harness";
import { executable, memberAddresses, ready, root, run, temporaryDirectory, timeout } from "./processes.ts";

const work = temporaryDirectory();
const file = (name: string): string => join(work.path, name);
let member: Background;
let endpoint: string;
let locks = 0;

/** Prints what it has inherited. It is not a shell script, because a shell would change some of that. */
const report = `
  use Cwd; $| = 1;
  opendir my $open, "/proc/self/fd"; my $own = fileno $open;
  print "descriptor $_\\n" for sort grep { /\\d/ && $_ != $own } readdir $open;
  open my $status, "/proc/self/status"; print grep /^(Umask|SigIgn|SigBlk)/, <$status>;
  open my $limits, "/proc/self/limits"; print <$limits>;
  open my $variables, "/proc/self/environ";
  print map { unpack("H*", $_) . "\\n" } @ARGV, sort grep !/^(ETCD_LOCK_|_=)/, split /\\0/, join "", <$variables>;
  print getcwd, " ", getpgrp, " ", scalar(<STDIN>), readlink("/proc/self/fd/40"), "\\n";`;

/** Prints each signal that it gets, and ends at SIGALRM. */
const counter = `
  $| = 1; $SIG{$_} = sub { print "got $_[0]\\n" } for qw(HUP INT QUIT TERM USR1 USR2); $SIG{ALRM} = sub { exit };
  $SIG{WINCH} = sub { print "resized ", ++$resized, "\\n" };
  print "ready\\n"; select undef, undef, undef, 0.05 for 1 .. 2400;`;

describe("the command of lock", () => {
  before(async () => {
    const { url, flags } = await memberAddresses();
    member = new Background([executable, `--data-dir=${file("data")}`, ...flags]);
    endpoint = `--endpoints=${url}`;
    await member.printed(ready);
  });
  after(async () => {
    await member.stop("SIGKILL");
    work[Symbol.dispose]();
  });

  for (const [kind, program] of Object.entries({ launcher: join(root, "bin/quoratectl"), executable })) {
    mkdirSync(file(kind));
    for (const name of ["quoratectl", "etcdctl"]) symlinkSync(program, file(`${kind}/${name}`));
    const lock = (name = "quoratectl"): string[] => [file(`${kind}/${name}`), endpoint, "lock", `${locks++}`, "--"];

    // The executable sees ignored signals only on x64, and never its caller's soft limit on open files.
    const ignored = kind === "launcher" ? "HUP INT USR2 PIPE" : process.arch === "x64" ? "HUP INT QUIT USR2" : "HUP";
    const limit = kind === "launcher" ? "-Sn 300" : "-n 300";

    test(`inherits what it would without lock, from the ${kind}`, { timeout }, async () => {
      const script = `
        exec 3</dev/null 4>/dev/null 9< <(:) 12</dev/null 40<${executable}
        trap '' ${ignored}; umask 027; ulimit ${limit}; ulimit -Ss 4096; cd /usr
        helper() { :; }; export -f helper; export name=a root=b node=c key=d
        env a.b=1 bytes=$'\\xff\\n' "$@" perl -e '${report}' '' $'\\xfe' <<<input; echo "exit $?"`;
      const direct = await run(["bash", "-c", script, "bash"]);
      assert.match(direct, /descriptor 40\n.*Umask:\t0027.*input\n.*exit 0/s);
      assert.equal(await run(["bash", "-c", script, "bash", ...lock()]), direct);
    });

    test(`gets no input under the name etcdctl, and needs no #! line, from the ${kind}`, { timeout }, async () => {
      writeFileSync(file("plain"), "cat; echo ran", { mode: 0o755 });
      assert.equal(await run(["sh", "-c", 'echo input | "$@"', "sh", ...lock("etcdctl"), file("plain")]), "ran\n");
    });

    test(`has standard streams that wait for a full or empty pipe, from the ${kind}`, { timeout }, async () => {
      const modes =
        'use Fcntl; print map { fcntl($_, F_GETFL, 0) & O_NONBLOCK ? "fails " : "waits " } STDIN, STDOUT, STDERR';
      const printed = await run(["sh", "-c", ': | "$@" 2>&1 | cat', "sh", ...lock(), "perl", "-e", modes]);
      assert.equal(printed, "waits waits waits ");
    });

    test(`gets each signal once, from the ${kind}`, { timeout }, async () => {
      await using holder = new Background(["setsid", ...lock(), "perl", "-e", counter]);
      await holder.printed("ready");
      const expected = ["ready"];
      for (const target of [-holder.pid, holder.pid]) {
        for (const signal of ["HUP", "INT", "QUIT", "TERM", "USR1", "USR2"]) {
          process.kill(target, `SIG${signal}`);
          expected.push(`got ${signal}`);
        }
        // `lock` relays in order, so any repetition arrives before this one.
        await until("the signals", () => holder.lines.length >= expected.length);
        holder.signal("SIGWINCH");
        await holder.printed(`resized ${target < 0 ? 1 : 2}`);
        expected.push(`resized ${target < 0 ? 1 : 2}`);
      }
      assert.equal(await holder.stop("SIGALRM"), 0);
      assert.deepEqual(holder.lines.toSorted(), expected.toSorted());
    });

    for (const victim of ["lock", "its process group", "the guard"]) {
      test(`ends with its daemons when ${victim} is killed, from the ${kind}`, { timeout }, async () => {
        const script = `trap '' TERM HUP; (setsid sh -c 'echo "$0 $$ started"; exec sleep 120' "$PPID $$" &); sleep 120`;
        await using holder = new Background(["setsid", ...lock(), "sh", "-c", script]);
        await holder.printed("started");
        const [guard = 0, ...job] = (holder.log.match(/\d+/g) ?? []).map(Number);
        assert.equal(job.length, 2);
        process.kill({ lock: holder.pid, "the guard": guard }[victim] ?? -holder.pid, "SIGKILL");
        await until("the end of the job", () => !job.some((pid) => existsSync(`/proc/${pid}`)));
        assert.equal(await holder.ended, victim === "the guard" ? 255 : "SIGKILL");
      });
    }
  }
});
