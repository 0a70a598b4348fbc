package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

type cluster struct {
	*network
	members []*exec.Cmd
	pinned  []*client
	leader  int
}

// memberEnvironment is added to the variables of each member.
var memberEnvironment []string

// startCluster returns once every member serves.
func startCluster() (c *cluster, endpoints []string) {
	must(0, os.MkdirAll(flag.Arg(1), 0o755))
	c = &cluster{network: newNetwork(*size, *rtt/2), members: make([]*exec.Cmd, *size)}
	for member := range c.members {
		c.start(member)
		endpoints = append(endpoints, clientURL(member))
	}
	for member := range c.members {
		c.pinned = append(c.pinned, connect(endpoints[member]))
		c.pinned[member].await()
	}
	return c, endpoints
}

func clientURL(member int) string { return "http://" + address(member) + ":2379" }
func peerURL(member int) string   { return "https://" + address(member) + ":2380" }

func (c *cluster) start(member int) {
	var peers []string
	for other := range c.members {
		peers = append(peers, fmt.Sprintf("m%d=%s", other, peerURL(other)))
	}
	directory := fmt.Sprintf("%s/m%d", flag.Arg(1), member)
	servers := strings.Split(flag.Arg(0), ",")
	command := c.command(member, append([]string{servers[member%len(servers)], fmt.Sprintf("--name=m%d", member), "--data-dir=" + directory, "--peer-auto-tls",
		"--listen-client-urls=" + clientURL(member), "--advertise-client-urls=" + clientURL(member), "--initial-cluster=" + strings.Join(peers, ","),
		"--listen-peer-urls=" + peerURL(member), "--initial-advertise-peer-urls=" + peerURL(member)}, strings.Fields(os.Getenv("STORE_FLAGS"))...)...)
	if *planJSON != "" {
		// Logins are cheap, and tokens expire during the fault.
		command.Args = append(command.Args, "--bcrypt-cost=4", "--auth-token-ttl=5")
	}
	command.Env = append(command.Env, memberEnvironment...)
	command.Stderr = must(os.OpenFile(directory+".log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644))
	must(0, command.Start())
	c.members[member] = command
}

// startProxy runs a gRPC proxy or a TCP gateway on the clients' host, and returns clients that know only it.
func (c *cluster) startProxy(address string, endpoints []string, words ...string) []*client {
	command := c.command(*size, append(words, "--listen-addr="+address, "--endpoints="+strings.Join(endpoints, ","))...)
	command.Stderr = must(os.Create(flag.Arg(1) + "/" + words[1] + ".log"))
	must(0, command.Start())
	clients := []*client{connect(address), connect(address)}
	for _, client := range clients {
		client.await()
	}
	return clients
}

func (c *cluster) stop(member int, signal syscall.Signal) {
	c.members[member].Process.Signal(signal)
	c.members[member].Wait()
}

// starve lets a member run only part of the time, as beside a noisy neighbor on its host, until the fault ends.
func (c *cluster) starve(member int, runs, pauses time.Duration) {
	process := c.members[member].Process
	for until := time.Now().Add(*duration); time.Now().Before(until); time.Sleep(runs) {
		process.Signal(syscall.SIGSTOP)
		time.Sleep(min(pauses, time.Until(until)))
		process.Signal(syscall.SIGCONT)
	}
}

func (c *client) await() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	must(c.Get(ctx, "ready"))
}

// findLeader returns the highest term that a running member reports.
func (c *cluster) findLeader() (term uint64) {
	for member, client := range c.pinned {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		if c.members[member].ProcessState == nil {
			if status, err := client.Status(ctx, clientURL(member)); err == nil {
				if term = max(term, status.RaftTerm); status.Leader == status.Header.MemberId {
					c.leader = member
				}
			}
		}
		cancel()
	}
	return term
}
