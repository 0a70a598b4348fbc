package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

// Each member has its own working directory, so this one URL can lead one member to the witness and the other nowhere.
const directoryURL = "file:///proc/self/cwd/witness"

var (
	cut     = fault{loss: 1}
	noFault = fault{}
	fail    = log.Fatalf
)

// A pair is two members, each on its own host and disk, with a witness on the clients' host.
type pair struct {
	*cluster
	disks    []disk
	share    disk // the witness, if it is a directory
	s3Links  [2]s3Link
	random   *rand.Rand
	recorded recorder
	claims   int
}

// connectEagerly returns a client of one member that reconnects at once, so that its requests meet each state of that member.
func connectEagerly(member int) *etcd.Client {
	eager := grpc.ConnectParams{Backoff: backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1, MaxDelay: 100 * time.Millisecond}, MinConnectTimeout: time.Second}
	return must(etcd.New(etcd.Config{Endpoints: []string{clientURL(member)}, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{grpc.WithConnectParams(eager)}}))
}

func startPair() *pair {
	p := &pair{cluster: &cluster{network: newNetwork(2, time.Millisecond), members: make([]*exec.Cmd, 2)}, random: rand.New(rand.NewSource(*seed))}
	url := *bucket
	if *s3Socket == "" {
		url, p.share = directoryURL, newDisk(flag.Arg(0)+"/share")
	}
	for member := range 2 {
		p.disks = append(p.disks, newDisk(dataDirectory(member)))
		must(0, os.Mkdir(workingDirectory(member), 0o755))
		p.linkToWitness(member, s3Well)
		p.boot(member)
		if *s3Socket != "" {
			p.s3Links[member].listen(*s3Socket)
		}
		p.pinned = append(p.pinned, connectEagerly(member))
	}
	p.settle()
	addWitness(clientURL(0), url)
	return p
}

func workingDirectory(member int) string { return dataDirectory(member) + "-cwd" }

// boot starts a member. Its log is short, so that it sometimes catches up from a snapshot.
func (p *pair) boot(member int) {
	variables := p.s3Links[member].environment(fmt.Sprintf("%s:%d", address(2), 9000+member))
	p.start(member, slices.Concat([]string{"env", "-C", workingDirectory(member)}, variables,
		[]string{flag.Arg(1), "--snapshot-count=100", "--snapshot-catchup-entries=50"})...)
}

// linkToWitness sets the fault of a member's link. For a directory, each fault is a share that is not mounted.
func (p *pair) linkToWitness(member int, fault s3Fault) {
	p.s3Links[member].set(fault)
	if path := workingDirectory(member) + "/witness"; fault != s3Well {
		os.Remove(path)
	} else if p.share != "" {
		os.Symlink(string(p.share), path)
	}
}

func (p *pair) isRunning(member int) bool { return p.members[member].ProcessState == nil }

func (p *pair) signal(member int, signal syscall.Signal) { p.members[member].Process.Signal(signal) }

// stop ends a member. One that has exited by itself fails the run.
func (p *pair) stop(member int, signal syscall.Signal) {
	if !p.isRunning(member) {
		return
	}
	p.signal(member, signal)
	p.signal(member, syscall.SIGCONT)
	p.members[member].Wait()
	state := p.members[member].ProcessState
	if state.Sys().(syscall.WaitStatus).Signal() != signal && !(signal == syscall.SIGTERM && state.Success()) {
		fail("m%d has ended by itself: %s", member, state)
	}
}

// powerOff silences the members' hosts, so that nobody is told, and drops what their disks and the further ones have not synced.
func (p *pair) powerOff(members []int, further ...disk) {
	disks := slices.DeleteFunc(further, func(d disk) bool { return d == "" })
	for _, member := range members {
		p.toAll(member, cut)
		p.signal(member, syscall.SIGSTOP)
		disks = append(disks, p.disks[member])
	}
	for _, d := range disks {
		d.losePower()
	}
	for _, member := range members {
		p.stop(member, syscall.SIGKILL)
	}
	for _, d := range disks {
		d.regainPower()
	}
}

// heal ends all faults, and waits for the release.
func (p *pair) heal() {
	for member := range 2 {
		p.toAll(member, noFault)
		p.linkToWitness(member, s3Well)
		if p.isRunning(member) {
			p.signal(member, syscall.SIGCONT)
		} else {
			p.boot(member)
		}
	}
	p.settle()
	p.awaitRedundancy()
}

func (p *pair) status(member int) (status witnessStatus) {
	until(fmt.Sprintf("m%d reports the witness", member), func(ctx context.Context) bool {
		var err error
		status, err = callWitness(ctx, clientURL(member), "status", "{}")
		return err == nil
	})
	return status
}

func (p *pair) awaitRedundancy() {
	until("the record names both members", func(context.Context) bool {
		status := p.status(0)
		return status.Redundant && len(status.Record.MemberIDs) == 2
	})
}

// serves says whether a member completes a put or a linearizable get in time. Both are part of the history.
func (p *pair) serves(member int, within time.Duration) (put, get bool) {
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	got := make(chan bool)
	go func() { got <- p.recorded.record(ctx, p.pinned[member], "k0", false) }()
	return p.recorded.record(ctx, p.pinned[member], "k0", true), <-got
}

// expectAlone waits until one of these members serves under a record that names only itself, and returns it.
func (p *pair) expectAlone(members ...int) (survivor int) {
	began := time.Now()
	until(fmt.Sprint("one of ", members, " serves alone"), func(context.Context) bool {
		for _, survivor = range members {
			if put, get := p.serves(survivor, 300*time.Millisecond); put && get {
				log.Printf("  m%d serves after %.1f s", survivor, time.Since(began).Seconds())
				status := p.status(survivor)
				return slices.Equal(status.Record.MemberIDs, []string{status.Header.MemberID})
			}
		}
		return false
	})
	p.claims++
	return survivor
}

// expectWaiting fails if the member completes a put or a linearizable get during that time.
func (p *pair) expectWaiting(member int, duration time.Duration) {
	for end := time.Now().Add(duration); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if put, get := p.serves(member, 300*time.Millisecond); put || get {
			fail("m%d serves although it must wait (put: %t, get: %t)", member, put, get)
		}
	}
}

// expectNoFailure fails unless both members complete all requests during that time.
func (p *pair) expectNoFailure(duration time.Duration) {
	before := p.recorded.failures()
	for end := time.Now().Add(duration); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		p.serves(0, 5*time.Second)
		p.serves(1, 5*time.Second)
	}
	if failed := p.recorded.failures() - before; failed > 0 {
		fail("%d requests have failed", failed)
	}
}

// awaitStrike waits until a request of the member has met the fault of its link to the witness.
func (p *pair) awaitStrike(member int) {
	until(fmt.Sprintf("m%d uses the witness", member), func(context.Context) bool { return p.s3Links[member].hasStruck() })
}
