// The load is a model, not a recording. Three API servers each use their own member, with one connection and one watch for each resource.
// A node renews its lease (480 B) every 10 s and its status (8 kB) every 5 minutes. For every 100 nodes, one pod (6 kB) a second is created, updated four
// times, read twice and deleted, with four events (700 B, leased). Every API server confirms its cache five times a second, and history is compacted every 30 s.
// The load is open-loop, so a store that falls behind shows long latencies.
package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

var resources = []string{"leases", "minions", "pods", "events"}

type samples struct {
	sync.Mutex
	ms []float64
}

func (s *samples) add(since time.Time) {
	s.Lock()
	defer s.Unlock()
	s.ms = append(s.ms, float64(time.Since(since).Microseconds()/10)/100)
}

type latencies struct {
	Count int     `json:"count"`
	P50Ms float64 `json:"p50Ms"`
	P99Ms float64 `json:"p99Ms"`
	MaxMs float64 `json:"maxMs"`
}

// take summarizes the samples and forgets them.
func (s *samples) take() latencies {
	s.Lock()
	defer s.Unlock()
	ms := s.ms
	if s.ms = nil; len(ms) == 0 {
		return latencies{}
	}
	slices.Sort(ms)
	return latencies{len(ms), ms[len(ms)/2], ms[len(ms)*99/100], ms[len(ms)-1]}
}

type cluster struct {
	nodes, stored, pods   int
	clients               [3]map[string]*etcd.Client
	text                  []byte
	revisions             sync.Map
	eventLease            etcd.LeaseID
	failed, open, newest  atomic.Int64
	writes, reads, events samples
}

func newCluster(connect func(member int) *etcd.Client, isRandom bool) *cluster {
	c := &cluster{}
	words := strings.Fields("f:metadata f:labels f:annotations f:spec f:containers f:env f:valueFrom f:secretKeyRef f:volumeMounts f:mountPath f:resources f:limits f:status " +
		"f:conditions f:lastTransitionTime f:containerStatuses f:imagePullPolicy app.kubernetes.io/name registry.example.com/team/service IfNotPresent ContainersReady")
	for len(c.text) < 1<<24 {
		switch {
		case isRandom:
			c.text = binary.BigEndian.AppendUint64(c.text, rand.Uint64())
		case rand.Intn(6) == 0:
			c.text = strconv.AppendUint(c.text, rand.Uint64(), 16)
		default:
			c.text = append(append(c.text, words[rand.Intn(len(words))]...), `":{"`...)
		}
	}
	for member := range c.clients {
		c.clients[member] = map[string]*etcd.Client{}
		for _, resource := range resources {
			c.clients[member][resource] = connect(member)
		}
	}
	limited, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	c.eventLease = must(c.clients[0]["events"].Grant(limited, 3600)).ID
	for member := range c.clients {
		for _, resource := range resources[:3] {
			// A watch that an overload has ended begins again, or later sizes would have less to do.
			go func() {
				for ; ; time.Sleep(time.Second) {
					c.watch(c.clients[member][resource], resource)
				}
			}()
		}
	}
	return c
}

func (c *cluster) watch(client *etcd.Client, resource string) {
	for response := range client.Watch(etcd.WithRequireLeader(ctx), "/registry/"+resource+"/", etcd.WithPrefix(), etcd.WithPrevKV(), etcd.WithProgressNotify()) {
		for _, event := range response.Events {
			if value := event.Kv.Value; len(value) > 8 {
				c.events.add(time.Unix(0, int64(binary.BigEndian.Uint64(value[len(value)-8:]))))
			}
		}
	}
	c.failed.Add(1)
}

func key(resource string, i int) string {
	return fmt.Sprintf("/registry/%s/ns-%03d/name-%08x", resource, i%500, uint32(i)*2654435761)
}

// An object keeps its text, apart from 100 bytes and the time of the write at its end.
func (c *cluster) value(i, size int, at time.Time) string {
	fixed, changed := i*7919%(len(c.text)-size), rand.Intn(len(c.text)-100)
	value := append(append(make([]byte, 0, size), c.text[fixed:fixed+size-108]...), c.text[changed:changed+100]...)
	return string(binary.BigEndian.AppendUint64(value, uint64(at.UnixNano())))
}

func (c *cluster) timed(s *samples, at time.Time, request func(context.Context) error) {
	limited, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if request(limited) != nil {
		c.failed.Add(1)
	} else {
		s.add(at)
	}
}

// A write as the API server makes it: a transaction on the revision that it has seen last. A size of 0 deletes.
func (c *cluster) write(resource string, i, size int, at time.Time, options ...etcd.OpOption) {
	name := key(resource, i)
	operation := etcd.OpDelete(name)
	if size > 0 {
		operation = etcd.OpPut(name, c.value(i, size, at), options...)
	}
	seen, _ := c.revisions.Load(name)
	revision, _ := seen.(int64)
	c.timed(&c.writes, at, func(ctx context.Context) error {
		response, err := c.clients[i%3][resource].Txn(ctx).If(etcd.Compare(etcd.ModRevision(name), "=", revision)).Then(operation).Else(etcd.OpGet(name)).Commit()
		if err != nil {
			return err
		}
		if c.newest.Store(response.Header.Revision); size == 0 || resource == "events" {
			c.revisions.Delete(name)
		} else if response.Succeeded {
			c.revisions.Store(name, response.Header.Revision)
		} else if found := response.Responses[0].GetResponseRange().Kvs; len(found) > 0 {
			c.revisions.Store(name, found[0].ModRevision)
		}
		return nil
	})
}

func (c *cluster) read(member int, resource, name string, at time.Time, options ...etcd.OpOption) {
	c.timed(&c.reads, at, func(ctx context.Context) error {
		_, err := c.clients[member][resource].Get(ctx, name, options...)
		return err
	})
}

func (c *cluster) podLife(i int, at time.Time) {
	for step := range 5 {
		c.write("pods", i, 6000, at)
		if step < 4 {
			c.write("events", 4*i+step, 700, time.Now(), etcd.WithLease(c.eventLease))
		}
		if step%2 == 1 {
			c.read(i%3, "pods", key("pods", i), time.Now())
		}
		time.Sleep(time.Duration(rand.Intn(1000)) * time.Millisecond)
		at = time.Now()
	}
	c.write("pods", i, 0, at)
}

// Each new node brings its lease, its status and one lasting pod. A cluster that shrinks keeps its keys.
func (c *cluster) resize(nodes int) {
	// The backlog of a size that was too large must not count against the next one.
	for c.open.Load() > 0 {
		time.Sleep(10 * time.Millisecond)
	}
	var next atomic.Int64
	var all sync.WaitGroup
	next.Store(int64(c.stored))
	for range 32 {
		all.Go(func() {
			for i := int(next.Add(1)) - 1; i < nodes; i = int(next.Add(1)) - 1 {
				c.write("leases", i, 480, time.Now())
				c.write("minions", i, 8000, time.Now())
				c.write("pods", 1<<30+i, 6000, time.Now())
			}
		})
	}
	all.Wait()
	c.nodes, c.stored = nodes, max(c.stored, nodes)
}

func (c *cluster) run(duration time.Duration) {
	var all sync.WaitGroup
	end, nodes := time.Now().Add(duration), float64(c.nodes)
	pace := func(rate float64, work func(n int, at time.Time)) {
		all.Go(func() {
			for n, at := 0, time.Now(); at.Before(end); n, at = n+1, at.Add(time.Duration(rand.ExpFloat64()/rate*1e9)) {
				time.Sleep(time.Until(at))
				if c.open.Load() > 20_000 {
					c.failed.Add(1)
					continue
				}
				c.open.Add(1)
				go func() { defer c.open.Add(-1); work(n, at) }()
			}
		})
	}
	firstPod := c.pods
	c.pods += 1 << 20
	pace(nodes/10, func(n int, at time.Time) { c.write("leases", n%int(nodes), 480, at) })
	pace(nodes/300, func(n int, at time.Time) { c.write("minions", n*31%int(nodes), 8000, at) })
	pace(nodes/100, func(n int, at time.Time) { c.podLife(firstPod+n, at) })
	pace(15, func(n int, at time.Time) {
		c.read(n%3, "pods", "/registry/pods", at, etcd.WithLimit(1))
		c.clients[n%3]["pods"].RequestProgress(etcd.WithRequireLeader(ctx))
	})
	for previous := c.newest.Load(); time.Now().Before(end); previous = c.newest.Load() {
		time.Sleep(min(15*time.Second, time.Until(end)))
		c.clients[0]["events"].Compact(ctx, previous)
		time.Sleep(min(15*time.Second, time.Until(end)))
	}
	all.Wait()
}

func (c *cluster) take() map[string]any {
	return map[string]any{"writes": c.writes.take(), "reads": c.reads.take(), "events": c.events.take(), "failed": c.failed.Swap(0)}
}
