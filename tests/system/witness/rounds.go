package main

import (
	"context"
	"log"
	"slices"
	"syscall"
	"time"
)

const (
	// Longer than a leader may serve reads after its last acknowledgement.
	leaseTime = time.Second
	// Longer than a running member takes to claim.
	claimTime = 2500 * time.Millisecond
	// Longer than a member that has just started waits for its peer.
	startTime = 8 * time.Second
)

// A round begins with a redundant cluster. Afterwards every fault ends.
type round struct {
	name    string
	needsS3 bool
	strike  func(p *pair, leader, follower int)
}

// ofEither makes a round for each role of the victim.
func ofEither(name string, strike func(p *pair, victim, other int)) []round {
	return []round{
		{"leader " + name, false, strike},
		{"follower " + name, false, func(p *pair, leader, follower int) { strike(p, follower, leader) }},
	}
}

func partitioned(cutLink func(p *pair, leader, follower int)) func(*pair, int, int) {
	return func(p *pair, leader, follower int) {
		cutLink(p, leader, follower)
		p.expectWaiting(1-p.expectAlone(leader, follower), claimTime)
	}
}

// withoutWitness loses the witness alone, and then a member too. The other must wait until the witness is back.
func withoutWitness(fault s3Fault) func(*pair, int, int) {
	return func(p *pair, _, _ int) {
		p.linkToWitness(0, fault)
		p.linkToWitness(1, fault)
		// A status request makes both members meet the fault.
		go callWitness(context.Background(), clientURL(0), "status", "{}")
		p.expectNoFailure(claimTime)
		victim := p.random.Intn(2)
		p.stop(victim, syscall.SIGKILL)
		time.Sleep(leaseTime)
		p.expectWaiting(1-victim, claimTime)
		p.linkToWitness(1-victim, s3Well)
		p.expectAlone(1 - victim)
	}
}

// leaderLosesBoth cuts the leader off from its peer and from the witness, which then returns.
func leaderLosesBoth(fault s3Fault) func(*pair, int, int) {
	return func(p *pair, leader, follower int) {
		p.linkToWitness(leader, fault)
		p.toPeers(leader, cut)
		if fault == s3WritesHeld {
			p.awaitStrike(leader)
		}
		p.expectAlone(follower)
		p.linkToWitness(leader, s3Well)
		p.expectWaiting(leader, claimTime)
	}
}

// beginRelease lets the leader serve alone, and returns when its release has met the fault.
func (p *pair) beginRelease(leader, follower int, fault s3Fault) {
	p.linkToWitness(follower, s3RequestsLost)
	p.toPeers(leader, cut)
	p.expectAlone(leader)
	p.linkToWitness(leader, fault)
	p.toPeers(leader, noFault)
	p.awaitStrike(leader)
	p.toPeers(leader, cut)
	p.linkToWitness(follower, s3Well)
}

var rounds = slices.Concat([]round{
	{"peer link cut", false, partitioned(func(p *pair, leader, _ int) { p.toPeers(leader, cut) })},
	{"peer link cut towards the leader", false, partitioned(func(p *pair, leader, follower int) { p.set(follower, leader, cut) })},
	{"peer link cut towards the follower", false, partitioned(func(p *pair, leader, follower int) { p.set(leader, follower, cut) })},
	{"both lose power", false, func(p *pair, _, _ int) { p.powerOff([]int{0, 1}, p.share) }},
	{"the member that serves alone loses power", false, func(p *pair, _, _ int) {
		stale := p.random.Intn(2)
		p.stop(stale, syscall.SIGKILL)
		p.powerOff([]int{p.expectAlone(1 - stale)}, p.share)
		p.boot(stale)
		p.expectWaiting(stale, startTime)
		p.toAll(1-stale, noFault)
		p.toPeers(1-stale, cut)
		p.boot(1 - stale)
		p.expectAlone(1 - stale)
	}},
	{"requests to the witness are lost", false, withoutWitness(s3RequestsLost)},
	{"responses of the witness are lost", true, withoutWitness(s3ResponsesLost)},
	{"the leader loses its peer and its requests to the witness", false, leaderLosesBoth(s3RequestsLost)},
	{"the leader loses its peer and the witness's responses", true, leaderLosesBoth(s3ResponsesLost)},
	{"the leader's claim arrives late", true, leaderLosesBoth(s3WritesHeld)},
	{"the response to a claim is lost", true, func(p *pair, leader, follower int) {
		claimant := p.random.Intn(2)
		p.linkToWitness(claimant, s3WriteResponsesLost)
		p.linkToWitness(1-claimant, s3RequestsLost)
		p.toPeers(leader, cut)
		p.awaitStrike(claimant)
		time.Sleep(leaseTime)
		p.linkToWitness(1-claimant, s3Well)
		p.expectWaiting(1-claimant, claimTime)
		p.linkToWitness(claimant, s3Well)
		p.expectAlone(claimant)
	}},
	{"the response to a release is lost", true, func(p *pair, leader, follower int) {
		p.beginRelease(leader, follower, s3WriteResponsesLost)
		p.linkToWitness(leader, s3RequestsLost)
		p.expectAlone(follower)
		p.linkToWitness(leader, s3Well)
		p.expectWaiting(leader, claimTime)
	}},
	{"a release arrives late", true, func(p *pair, leader, follower int) {
		p.beginRelease(leader, follower, s3WritesHeld)
		// The release may still land, so the leader needs a new record. The old one does not name the follower.
		time.Sleep(leaseTime)
		p.expectWaiting(leader, claimTime)
		p.expectWaiting(follower, time.Second)
		p.linkToWitness(leader, s3Well)
		p.expectWaiting(1-p.expectAlone(leader, follower), claimTime)
	}},
	{"the witness takes 200 ms", true, func(p *pair, leader, follower int) {
		p.linkToWitness(0, s3Slow)
		p.linkToWitness(1, s3Slow)
		p.toPeers(leader, cut)
		survivor := p.expectAlone(leader, follower)
		p.toPeers(leader, noFault)
		p.awaitRedundancy()
		p.stop(survivor, syscall.SIGKILL)
		p.expectAlone(1 - survivor)
	}},
	{"random faults", false, (*pair).strikeAtRandom},
}, ofEither("killed", func(p *pair, victim, other int) {
	p.stop(victim, syscall.SIGKILL)
	p.expectAlone(other)
}), ofEither("stopped", func(p *pair, victim, other int) {
	p.stop(victim, syscall.SIGTERM)
	p.expectAlone(other)
}), ofEither("frozen", func(p *pair, victim, other int) {
	p.signal(victim, syscall.SIGSTOP)
	p.expectAlone(other)
	// It wakes up with requests in its sockets, and only the witness can tell it what has happened.
	p.toPeers(victim, cut)
	p.signal(victim, syscall.SIGCONT)
	p.expectWaiting(victim, claimTime)
}), ofEither("loses power", func(p *pair, victim, other int) {
	p.powerOff([]int{victim})
	p.expectAlone(other)
}))

// strikeAtRandom lets faults overlap, and follow each other about as fast as the members react. Only the history is checked.
func (p *pair) strikeAtRandom(_, _ int) {
	for range 25 {
		member, step := p.random.Intn(2), p.random.Intn(12)
		log.Printf("  step %d at m%d", step, member)
		switch step {
		case 0:
			p.stop(member, syscall.SIGKILL)
		case 1:
			p.powerOff([]int{member})
		case 2:
			p.signal(member, syscall.SIGSTOP)
		case 3, 4:
			p.set(member, 1-member, cut)
		case 5, 6:
			p.linkToWitness(member, s3Fault(p.random.Intn(int(s3WritesHeld)+1)))
		case 7:
			p.linkToWitness(member, s3Well)
		default:
			for member := range 2 {
				p.toAll(member, noFault)
				if p.signal(member, syscall.SIGCONT); !p.isRunning(member) {
					p.boot(member)
				}
			}
		}
		time.Sleep(time.Duration(p.random.Intn(1500)) * time.Millisecond)
	}
}
