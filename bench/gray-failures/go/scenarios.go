package main

import (
	"syscall"
	"time"
)

var cut = fault{loss: 1}

// A scenario strikes one member, the victim. In each, a healthy quorum remains, or one of two members with their witness.
type scenario struct {
	strikesLeader bool
	strike        func(c *cluster, victim int)
}

func toPeers(f fault) func(*cluster, int) {
	return func(c *cluster, victim int) { c.toPeers(victim, f) }
}
func toAll(f fault) func(*cluster, int) { return func(c *cluster, victim int) { c.toAll(victim, f) } }

func killed(c *cluster, victim int) { c.stop(victim, syscall.SIGKILL) }

func deaf(c *cluster, victim int) {
	for other := range c.members {
		c.set(other, victim, cut)
	}
}

func starved(runs, pauses time.Duration) func(*cluster, int) {
	return func(c *cluster, victim int) { go c.starve(victim, runs, pauses) }
}

var scenarios = map[string]scenario{
	"quiet":             {true, func(*cluster, int) {}},
	"leader-killed":     {true, killed},
	"leader-vanishes":   {true, toAll(cut)},
	"leader-isolated":   {true, toPeers(cut)},
	"follower-isolated": {false, toPeers(cut)},
	"leader-lossy":      {true, toPeers(fault{loss: 0.15})},
	"follower-lossy":    {false, toPeers(fault{loss: 0.15})},
	"leader-delayed":    {true, toPeers(fault{delay: 200 * time.Millisecond})},
	"leader-mtu":        {true, toPeers(fault{largestPacket: 1400})},
	"leader-starved":    {true, starved(70*time.Millisecond, 630*time.Millisecond)},
	"follower-starved":  {false, starved(70*time.Millisecond, 630*time.Millisecond)},
	"survivor-starved": {true, func(c *cluster, victim int) {
		killed(c, (victim+1)%len(c.members))
		go c.starve(victim, 100*time.Millisecond, 400*time.Millisecond)
	}},
	"one-link-cut":      {false, func(c *cluster, victim int) { c.between(victim, c.leader, cut) }},
	"leader-deaf":       {true, deaf},
	"follower-deaf":     {false, deaf},
	"follower-killed":   {false, killed},
	"follower-vanishes": {false, toAll(cut)},
	"witness-lost":      {true, func(*cluster, int) { witnessLink.set(s3RequestsLost) }},
	"rolling-restart": {true, func(c *cluster, victim int) {
		for step := range c.members {
			member := (victim + step) % len(c.members)
			c.stop(member, syscall.SIGTERM)
			c.start(member)
			c.pinned[member].await()
			time.Sleep(5 * time.Second)
		}
	}},
}
