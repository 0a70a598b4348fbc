package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"strings"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

// A cluster keeps the data and the logs of its members in the directory that is the first argument.
type cluster struct {
	*network
	members []*exec.Cmd
	pinned  []*etcd.Client
}

func clientURL(member int) string { return "http://" + address(member) + ":2379" }
func peerURL(member int) string   { return "http://" + address(member) + ":2380" }

func dataDirectory(member int) string { return fmt.Sprintf("%s/m%d", flag.Arg(0), member) }

func (c *cluster) start(member int, words ...string) {
	var peers []string
	for other := range c.members {
		peers = append(peers, fmt.Sprintf("m%d=%s", other, peerURL(other)))
	}
	directory := dataDirectory(member)
	c.members[member] = c.command(member, append(words, fmt.Sprintf("--name=m%d", member), "--data-dir="+directory+"/data",
		"--listen-client-urls="+clientURL(member), "--advertise-client-urls="+clientURL(member), "--initial-cluster="+strings.Join(peers, ","),
		"--listen-peer-urls="+peerURL(member), "--initial-advertise-peer-urls="+peerURL(member))...)
	c.members[member].Stderr = must(os.OpenFile(directory+".log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644))
	must(0, c.members[member].Start())
}

// until repeats an attempt. Its limit is for hangs.
func until(what string, attempt func(context.Context) bool) {
	for limit := time.Now().Add(2 * time.Minute); time.Now().Before(limit); time.Sleep(100 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		isDone := attempt(ctx)
		cancel()
		if isDone {
			return
		}
	}
	log.Fatal("gave up waiting until ", what)
}

// settle waits until all members serve, and returns the revision.
func (c *cluster) settle() (revision int64) {
	for member, client := range c.pinned {
		until(fmt.Sprintf("m%d serves", member), func(ctx context.Context) bool {
			response, err := client.Get(ctx, "ready")
			if err == nil {
				revision = response.Header.Revision
			}
			return err == nil
		})
	}
	return revision
}

// appoint makes a member the leader.
func (c *cluster) appoint(member int) {
	until(fmt.Sprintf("m%d leads", member), func(ctx context.Context) bool {
		status, err := c.pinned[member].Status(ctx, clientURL(member))
		if err != nil || status.Leader == status.Header.MemberId {
			return err == nil
		}
		for _, client := range c.pinned {
			client.MoveLeader(ctx, status.Header.MemberId) // Only the leader accepts it.
		}
		return false
	})
}
