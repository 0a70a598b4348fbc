// A large Kubernetes cluster as its store sees it, through the official Go client: pods of 14 kB that are created and updated by transactions,
// one watch with previous values, node leases (plain puts), a paginated list, compaction, a snapshot and defragmentation.
// The pods are synthetic: half of each is shared with its deployment, the rest is field names with random identifiers; an update changes 200 bytes.
//
//	pods ENDPOINTS PODS RATE PHASE...      phases: fill history quiet list compact snapshot defrag seconds=N catchup
//
// The phase catchup lasts until the standard input is closed, so that the caller can add a member meanwhile.
// POD_BYTES changes the size, and POD_RANDOM=1 makes the values incompressible, like encrypted ones.
// Prints one JSON line a phase, with latencies as [p50, p99, maximum] in ms. From "quiet" on, the latencies are those of RATE paced pod updates a second that run beside the phase.
package main

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"math/rand"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const prefix = "/registry/pods/"

var (
	size, isRandom = 14_000, os.Getenv("POD_RANDOM") != ""

	ctx   = context.Background()
	words = strings.Fields("f:metadata f:labels f:annotations f:spec f:containers f:env f:valueFrom f:secretKeyRef f:volumeMounts f:mountPath f:resources f:limits " +
		"f:requests f:status f:conditions f:lastTransitionTime f:containerStatuses f:imagePullPolicy f:terminationMessagePath f:readinessProbe f:httpGet " +
		"app.kubernetes.io/name app.kubernetes.io/instance registry.example.com/team/service /var/run/secrets/kubernetes.io/serviceaccount IfNotPresent ContainersReady")
	shared [64][]byte
)

func text(seed int64, n int) []byte {
	r, out := rand.New(rand.NewSource(seed)), make([]byte, 0, n+64)
	if isRandom {
		r.Read(out[:n])
		return out[:n]
	}
	for len(out) < n {
		if r.Intn(6) == 0 {
			out = strconv.AppendUint(out, r.Uint64(), 16)
		} else {
			out = append(out, words[r.Intn(len(words))]...)
		}
		out = append(out, `":{"`...)
	}
	return out[:n]
}

func key(i int) string { return fmt.Sprintf("%sns-%03d/pod-%08x", prefix, i%500, uint32(i)*2654435761) }

// The last eight bytes are the time of the write, for the watch's latency.
func pod(i int, at time.Time) string {
	v := append(append(make([]byte, 0, size), shared[i%64]...), text(int64(i), size/2-208)...)
	v = append(v, text(at.UnixNano(), 200)...)
	return string(binary.BigEndian.AppendUint64(v, uint64(at.UnixNano())))
}

type samples struct {
	sync.Mutex
	ms []float64
}

func (s *samples) add(since time.Time) {
	s.Lock()
	s.ms = append(s.ms, float64(time.Since(since).Microseconds())/1000)
	s.Unlock()
}

func (s *samples) take() []float64 {
	s.Lock()
	defer s.Unlock()
	v := s.ms
	if s.ms = nil; len(v) == 0 {
		return nil
	}
	slices.Sort(v)
	return []float64{v[len(v)/2], v[len(v)*99/100], v[len(v)-1]}
}

func main() {
	connect := func() *clientv3.Client {
		c, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(os.Args[1], ","), DialTimeout: 10 * time.Second, Logger: zap.NewNop()})
		if err != nil {
			panic(err)
		}
		return c
	}
	c, other := connect(), connect()
	pods, _ := strconv.Atoi(os.Args[2])
	rate, _ := strconv.Atoi(os.Args[3])
	if n, err := strconv.Atoi(os.Getenv("POD_BYTES")); err == nil {
		size = n &^ 1
	}
	for i := range shared {
		shared[i] = text(int64(-i-1), size/2)
	}
	var failed, revision atomic.Int64
	var lastError atomic.Value
	var puts, events samples
	note := func(err error) {
		if err != nil {
			failed.Add(1)
			lastError.Store(err.Error())
		}
	}
	write := func(i int, at time.Time) {
		r, err := c.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(key(i)), ">", -1)).Then(clientv3.OpPut(key(i), pod(i, at))).Else(clientv3.OpGet(key(i))).Commit()
		if note(err); err == nil {
			revision.Store(r.Header.Revision)
			puts.add(at)
		}
	}
	bulk := func(pick func(int) int) {
		var next atomic.Int64
		var all sync.WaitGroup
		for range 64 {
			all.Go(func() {
				for i := int(next.Add(1)) - 1; i < pods; i = int(next.Add(1)) - 1 {
					write(pick(i), time.Now())
				}
			})
		}
		all.Wait()
	}
	var open atomic.Int64
	pace := sync.OnceFunc(func() {
		go func() {
			for r := range c.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithPrevKV()) {
				note(r.Err())
				for _, e := range r.Events {
					events.add(time.Unix(0, int64(binary.BigEndian.Uint64(e.Kv.Value[size-8:]))))
				}
			}
		}()
		go func() {
			for n, at := 0, time.Now(); ; n, at = n+1, at.Add(time.Second/time.Duration(rate)) {
				time.Sleep(time.Until(at))
				for open.Load() > 2000 {
					time.Sleep(time.Millisecond)
				}
				open.Add(1)
				go func() { write(rand.Intn(pods), at); open.Add(-1) }()
				go func() {
					_, err := c.Put(ctx, fmt.Sprint("/registry/leases/node-", n%5000), string(text(int64(n), 500)))
					note(err)
				}()
			}
		}()
		time.Sleep(2 * time.Second)
		puts.take()
		events.take()
	})
	for _, phase := range os.Args[4:] {
		if phase != "fill" && phase != "history" {
			pace()
		}
		began := time.Now()
		switch name, value, _ := strings.Cut(phase, "="); name {
		case "fill":
			bulk(func(i int) int { return i })
		case "history":
			bulk(func(int) int { return rand.Intn(pods) })
		case "quiet":
			time.Sleep(20 * time.Second)
		case "seconds":
			n, _ := strconv.Atoi(value)
			time.Sleep(time.Duration(n) * time.Second)
		case "catchup":
			io.Copy(io.Discard, os.Stdin)
		case "list":
			seen, at := 0, revision.Load()
			for from, more := prefix, true; more; {
				r, err := other.Get(ctx, from, clientv3.WithRange(clientv3.GetPrefixRangeEnd(prefix)), clientv3.WithLimit(10_000), clientv3.WithRev(at))
				if note(err); err != nil {
					break
				}
				seen, more, from = seen+len(r.Kvs), r.More, string(r.Kvs[len(r.Kvs)-1].Key)+"\x00"
			}
			if seen != pods {
				note(fmt.Errorf("listed %d of %d (%v)", seen, pods, lastError.Load()))
			}
		case "compact":
			_, err := other.Compact(ctx, revision.Load()-int64(4*rate), clientv3.WithCompactPhysical())
			note(err)
		case "snapshot":
			r, err := other.Snapshot(ctx)
			if note(err); err == nil {
				_, err = io.Copy(io.Discard, r)
				note(err)
			}
		case "defrag":
			_, err := other.Defragment(ctx, other.Endpoints()[0])
			note(err)
		}
		took := time.Since(began).Seconds()
		for time.Sleep(2 * time.Second); open.Load() > 200; { // the backlog belongs to the phase that caused it
			time.Sleep(100 * time.Millisecond)
		}
		line := map[string]any{"phase": phase, "s": float64(int(took*10)) / 10, "put": puts.take(), "watch": events.take(), "failed": failed.Swap(0)}
		if line["failed"] != int64(0) {
			line["error"] = lastError.Load()
		}
		if s, err := other.Status(ctx, other.Endpoints()[0]); err == nil {
			line["dbMB"] = s.DbSize >> 20
		}
		out, _ := json.Marshal(line)
		fmt.Println(string(out))
	}
}
