package main

import (
	"context"
	"encoding/json"
	"os"
	"sync"
	"syscall"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

const (
	// Requests are sent for this long after the faults, and those without a deadline are cancelled as long again later.
	recovery = 4 * time.Second
	drain    = 8 * time.Second
	password = "gray-failures"
)

// A plan is the type Plan of ../draw-plan.ts. It names members by their place, and the leader is the first.
type plan struct {
	HasAuth      bool
	CompactsInMs int // from a second before the faults
	Links        []struct {
		From, To, DelayMs, LargestPacket int
		Loss, BytesPerSecond             float64
	}
	Members []struct {
		Place, RunsMs, PausesMs int
		IsKilled                bool
	}
	Clients []clientKind
}

func milliseconds(count int) time.Duration { return time.Duration(count) * time.Millisecond }

// runPlan prints one line of JSON with the experience of each client.
func runPlan() {
	var p plan
	must(0, json.Unmarshal([]byte(*planJSON), &p))
	c, endpoints := startCluster()
	c.findLeader()
	first := c.leader
	memberAt := func(place int) int { return (first + place) % *size }
	ctx := context.Background()
	if p.HasAuth {
		must(c.pinned[0].UserAdd(ctx, "root", password))
		must(c.pinned[0].UserGrantRole(ctx, "root", "root"))
		must(c.pinned[0].AuthEnable(ctx))
		time.Sleep(200 * time.Millisecond)
	}
	operator := connectGo(endpoints, p.HasAuth, 0)

	clients := make([]*drawnClient, len(p.Clients))
	var opening, pending sync.WaitGroup
	routes := &routes{cluster: c}
	for index, kind := range p.Clients {
		var members []int
		for _, place := range kind.Endpoints {
			members = append(members, memberAt(place))
		}
		reached := routes.open(kind, members)
		opening.Go(func() { clients[index] = openClient(index, kind, reached, p.HasAuth) })
	}
	opening.Wait()
	load, endLoad := context.WithCancel(ctx)
	requests, cancelRequests := context.WithCancel(ctx)
	for _, client := range clients {
		pending.Go(func() { client.send(load, requests, &pending) })
	}
	time.Sleep(*warmUp - time.Second)
	revision := must(operator.Put(ctx, "/compacted", "")).Header.Revision
	// During the faults this may fail, or not reach the faulty member. Place 2 is the one that is most often healthy.
	compactor := connectGo([]string{clientURL(memberAt(2))}, p.HasAuth, 0)
	time.AfterFunc(milliseconds(p.CompactsInMs), func() { compactor.Compact(requests, revision) })
	time.Sleep(time.Second)

	// New members on busy cores can miss short deadlines without any fault, which is not what is compared here.
	history.Lock()
	for _, client := range clients {
		clear(client.Errors)
	}
	history.Unlock()
	c.suffer(p, memberAt)
	time.Sleep(recovery)
	endLoad()
	if p.HasAuth {
		for member := range c.pinned {
			c.pinned[member] = &client{Client: operator}
		}
	}
	c.findLeader()
	time.AfterFunc(drain, cancelRequests)
	pending.Wait()
	json.NewEncoder(os.Stdout).Encode(map[string]any{"clients": conclude(clients, operator), "wrong": history.wrong})
}

// suffer injects the plan's faults, and returns when they have ended.
func (c *cluster) suffer(p plan, memberAt func(place int) int) {
	for _, l := range p.Links {
		c.set(memberAt(l.From), memberAt(l.To), fault{l.Loss, milliseconds(l.DelayMs), l.LargestPacket, l.BytesPerSecond})
	}
	for _, m := range p.Members {
		if m.IsKilled {
			c.stop(memberAt(m.Place), syscall.SIGKILL)
		} else {
			go c.starve(memberAt(m.Place), milliseconds(m.RunsMs), milliseconds(m.PausesMs))
		}
	}
	time.Sleep(*duration)
	for member, process := range c.members {
		c.toAll(member, fault{})
		if process.ProcessState != nil {
			c.start(member)
		}
	}
}

// conclude makes one more change, which every watch must receive, and looks for each client's lock.
func conclude(clients []*drawnClient, operator *etcd.Client) (all []experience) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	for _, err := operator.Put(ctx, quietKey, ""); err != nil; _, err = operator.Put(ctx, quietKey, "") {
		must(0, ctx.Err())
	}
	until := time.Now().Add(drain)
	for _, client := range clients {
		if client.watched != nil {
			select {
			case client.WatchLostBy = <-client.watched:
			case <-time.After(max(time.Until(until), time.Millisecond)):
				client.WatchLostBy = "silence"
			}
		}
		if client.lock != nil {
			client.HasLostLock = client.session.Ctx().Err() != nil || must(operator.Get(ctx, client.lock.Key())).Count == 0
		}
		all = append(all, client.experience)
	}
	return all
}
