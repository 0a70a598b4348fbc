package main

import (
	"context"
	"crypto/rand"
	"slices"
	"sync"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	interval = 100 * time.Millisecond // between a client's requests, which alternate between puts and linearizable gets
	timeout  = 5 * time.Second
	tooSlow  = 500 * time.Millisecond
	leaseTTL = 15
)

// history is shared by all clients, and its lock also guards their results.
var history = struct {
	sync.Mutex
	acknowledged map[int64]time.Time
	newest       int64
	wrong        int // stale reads, revisions given twice, and gaps in a watch
}{acknowledged: map[int64]time.Time{}}

type request struct {
	at            time.Time
	took          time.Duration
	isPut, failed bool
}

// events are what one watch has received.
type events struct {
	next int64 // the revision of the next one
	seen map[int64]time.Time
}

func noEvents() events { return events{2, map[int64]time.Time{}} }

type client struct {
	*etcd.Client // nil for a client of the TypeScript library
	do           func(key string, isPut bool) (revision int64, err error)
	watched      events
	watchedPlain events // empty for a client of the TypeScript library
	requests     []request
	lostLease    bool
}

func newClient(do func(string, bool) (int64, error)) *client {
	return &client{do: do, watched: noEvents(), watchedPlain: noEvents()}
}

// connect uses kube-apiserver's settings.
func connect(endpoints ...string) *client {
	official := must(etcd.New(etcd.Config{Endpoints: endpoints, Logger: zap.NewNop(),
		DialTimeout: 20 * time.Second, DialKeepAliveTime: 30 * time.Second, DialKeepAliveTimeout: 10 * time.Second}))
	c := newClient(func(key string, isPut bool) (int64, error) {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		op := etcd.OpGet(key)
		if isPut {
			value := make([]byte, 2000)
			rand.Read(value)
			op = etcd.OpPut(key, string(value))
		}
		response, err := official.Do(ctx, op)
		if err != nil {
			return 0, err
		} else if isPut {
			return response.Put().Header.Revision, nil
		}
		return response.Get().Header.Revision, nil
	})
	c.Client = official
	return c
}

// send is open-loop: a request that hangs does not delay the next.
func (c *client) send(until context.Context, key string, pending *sync.WaitGroup) {
	ticks := time.Tick(interval)
	for step := 0; until.Err() == nil; step++ {
		pending.Go(func() { c.call(key, step%2 == 0) })
		<-ticks
	}
}

func (c *client) call(key string, isPut bool) {
	began := time.Now()
	err := checked(isPut, func() (int64, error) { return c.do(key, isPut) })
	history.Lock()
	defer history.Unlock()
	c.requests = append(c.requests, request{began, time.Since(began), isPut, err != nil})
}

// checked makes a request, and compares its revision with the history.
func checked(isPut bool, do func() (revision int64, err error)) error {
	history.Lock()
	floor := history.newest
	history.Unlock()
	revision, err := do()
	history.Lock()
	defer history.Unlock()
	if err == nil && isPut {
		if _, isKnown := history.acknowledged[revision]; isKnown || revision <= floor {
			history.wrong++
		}
		history.acknowledged[revision], history.newest = time.Now(), max(history.newest, revision)
	} else if err == nil && revision < floor {
		history.wrong++
	}
	return err
}

// watchAsCache requires a leader and asks for progress notifications, as kube-apiserver's watch cache does.
func (c *client) watchAsCache() {
	c.watch(etcd.WithRequireLeader(context.Background()), &c.watched, etcd.WithProgressNotify())
}

func (c *client) watchPlain() { c.watch(context.Background(), &c.watchedPlain) }

// watch starts again after an error.
func (c *client) watch(parent context.Context, into *events, options ...etcd.OpOption) {
	for ; ; time.Sleep(100 * time.Millisecond) {
		ctx, cancel := context.WithCancel(parent)
		for response := range c.Watch(ctx, "/", append(options, etcd.WithPrefix(), etcd.WithRev(into.next))...) {
			for _, event := range response.Events {
				into.saw(event.Kv.ModRevision)
			}
		}
		cancel()
	}
}

func (e *events) saw(revision int64) {
	history.Lock()
	defer history.Unlock()
	if revision != e.next {
		history.wrong++
	}
	e.seen[revision], e.next = time.Now(), revision+1
}

// lag is the longest time from the acknowledgement of a write to its event.
func (e *events) lag(began time.Time) (lag time.Duration) {
	for revision, at := range history.acknowledged {
		seen, wasSeen := e.seen[revision]
		if !wasSeen {
			seen = time.Now()
		}
		if at.After(began) {
			lag = max(lag, seen.Sub(at))
		}
	}
	return lag
}

func (c *client) holdLease() {
	ctx := context.Background()
	for range must(c.KeepAlive(ctx, must(c.Grant(ctx, leaseTTL)).ID)) {
	}
	c.loseLease()
}

func (c *client) loseLease() {
	history.Lock()
	defer history.Unlock()
	c.lostLease = true
}

type summary struct {
	DownSeconds     float64 `json:"down_s"` // the share of requests that failed or were too slow, times the duration
	Failed          int     `json:"failed"`
	FailedReads     int     `json:"failed_reads"`
	PutMs           float64 `json:"put_ms"` // medians during the second half of the fault
	GetMs           float64 `json:"get_ms"`
	WatchLagSeconds float64 `json:"watch_lag_s"`
	PlainLagSeconds float64 `json:"plain_watch_lag_s"`
	LostLeases      int     `json:"lost_leases"`
}

func summarize(clients []*client, began, healed time.Time) (s summary) {
	var down, lag, plainLag time.Duration
	took, middle := map[bool][]time.Duration{}, began.Add(healed.Sub(began)/2)
	for _, c := range clients {
		for _, r := range c.requests {
			if r.at.After(began) && (r.failed || r.took > tooSlow) {
				down += interval / time.Duration(len(clients))
			}
			if r.at.After(began) && r.failed {
				s.Failed++
				if !r.isPut {
					s.FailedReads++
				}
			}
			if r.at.After(middle) && r.at.Before(healed) {
				took[r.isPut] = append(took[r.isPut], r.took)
			}
		}
		lag = max(lag, c.watched.lag(began))
		if c.Client != nil {
			plainLag = max(plainLag, c.watchedPlain.lag(began))
		}
		if c.lostLease {
			s.LostLeases++
		}
	}
	median := func(all []time.Duration) float64 {
		slices.Sort(all)
		return float64(all[len(all)/2].Microseconds()/100) / 10
	}
	s.DownSeconds, s.WatchLagSeconds = float64(down.Milliseconds()/100)/10, float64(lag.Milliseconds()/100)/10
	s.PlainLagSeconds = float64(plainLag.Milliseconds()/100) / 10
	s.PutMs, s.GetMs = median(took[true]), median(took[false])
	return s
}
