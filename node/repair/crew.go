package repair

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/p2p/shardrpc"
)

// Vault is what the crew needs of a vault whose segments it repairs.
type Vault interface {
	// Charter is the one in force.
	Charter() ledger.Charter

	// Descriptor returns the encoded descriptor of a certified segment.
	Descriptor(ctx context.Context, segment ident.CID) ([]byte, error)

	// Holder reaches a node's shelf, this node's own too.
	Holder(node ident.PublicKey) shardrpc.Holder

	// Certificate returns a node's own certificate.
	Certificate(ctx context.Context, node ident.PublicKey) (ident.Signed, error)

	// AddPlacement gives a later placement to all members, and returns how many hold it,
	// and how many there are at present that could. ErrReceipt says that the new holder has
	// signed what no member may take.
	AddPlacement(ctx context.Context, p ledger.Placement) (have, could int, err error)
}

// Job is a task in its vault.
type Job struct {
	Vault
	Task
}

// Result is what became of a job: Err is nil if every row has arrived, and is recorded.
type Result struct {
	Job
	Rows      int  // that have arrived, and are recorded
	Completed int  // of these, nobody had ever held
	Slow      bool // it took so long that others are not to wait for the next one of its kind
	Err       error
}

// Config is what a crew works with.
type Config struct {
	Self   ident.PublicKey // node whose shelf is nearest
	Rate   int64           // bytes a second, read and written, 0 for no limit
	Memory int64           // bytes of rows at once, at least; 0 for DefaultMemory
	Limit  time.Duration   // after which a job is given up, or its receipts are, with ErrSlow; 0 for as long as it takes
	Log    *slog.Logger

	Began  func(Job)                 // called when a job is begun; may be nil
	Report func(Result)              // called once for each job that was begun, by several goroutines
	Moved  func(read, written int64) // counts bytes; may be nil
}

// DefaultMemory is room for the rows of two large segments.
const DefaultMemory = 2 * 40 << 20

// atOnce is how many segments are worked on at once at most: so many that small ones do
// not wait for one another's round trips.
const atOnce = 16

// slowPart is what part of the limit makes a job a slow one.
const slowPart = 10

// patientFactor is how many times the limit a patient crew waits for the rows of a job.
const patientFactor = 36

// Crew rebuilds and moves shards. It is safe for concurrent use.
type Crew struct {
	Config
	budget *budget
	memory rowRoom
	slots  chan struct{}
	rows   buffers
	trials pace.Trials
	speeds pace.Speeds

	patient bool // it waits much longer for rows than Limit

	mu     sync.Mutex
	coders map[erasure.Code]*erasure.Coder
}

// NewCrew makes a crew.
func NewCrew(c Config) *Crew {
	if c.Memory == 0 {
		c.Memory = DefaultMemory
	}
	room := newRowRoom(c.Memory)
	c.Memory = min(c.Memory, room.size)
	return &Crew{
		Config: c, budget: newBudget(c.Rate), memory: room, slots: make(chan struct{}, atOnce),
		coders: map[erasure.Code]*erasure.Coder{},
	}
}

// Beside returns a crew for jobs that others cannot wait for: it has much more
// time, and memory of its own. Both together keep to the rate.
func (c *Crew) Beside() *Crew {
	other := NewCrew(c.Config)
	other.budget, other.patient = c.budget, true
	return other
}

// Work does jobs in their order, several at once, and returns when all that it has begun
// have ended. When soon is over it begins no more: the caller has a newer plan by then.
// Every job that was begun is reported. Whatever it leaves half done may be done again.
func (c *Crew) Work(ctx context.Context, jobs []Job, soon <-chan struct{}) {
	clerk := newClerk(c)
	var all sync.WaitGroup
	for _, j := range jobs {
		j.Task = j.within(c.Memory)
		release, err := c.begin(ctx, j, soon)
		if err != nil {
			break
		}
		if c.Began != nil {
			c.Began(j)
		}
		all.Go(func() {
			defer release()
			c.do(ctx, j, clerk)
		})
	}
	all.Wait()
	clerk.close(ctx)
}

var errSoon = errors.New("there is a newer plan")

// begin waits until there is room for a job.
func (c *Crew) begin(ctx context.Context, j Job, soon <-chan struct{}) (release func(), err error) {
	select {
	case <-soon:
		return nil, errSoon
	default:
	}
	select {
	case c.slots <- struct{}{}:
	case <-soon:
		return nil, errSoon
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	size := min(j.footprint(), c.Memory)
	if err := c.acquire(ctx, size, soon); err != nil {
		<-c.slots
		return nil, err
	}
	return func() {
		c.memory.Release(size)
		<-c.slots
	}, nil
}

// acquire waits for memory, until soon is over.
func (c *Crew) acquire(ctx context.Context, size int64, soon <-chan struct{}) error {
	ctx, cancel := context.WithCancel(ctx)
	var watch sync.WaitGroup
	defer watch.Wait()
	defer cancel()
	watch.Go(func() {
		select {
		case <-soon:
			cancel()
		case <-ctx.Done():
		}
	})
	return c.memory.Acquire(ctx, size)
}

// footprint is how many bytes of rows a task holds at once: k to rebuild from, and those
// that are made of them. One more is there only during a trial.
func (t Task) footprint() int64 {
	rows := len(t.To) + len(t.Unread)
	if !t.Move || len(t.Others) > 0 {
		rows += t.Segment.Code.K
	}
	if len(t.Others) > 0 {
		rows += len(t.To)
	}
	return int64(rows) * t.Segment.RowSize
}

// within returns a task with as many of its rows as fit into memory, one at least. The others are left
// to later plans. They are drawn, so that no row that always fails keeps the others back.
//
// SPEC: rebuilds it within 80 MiB of memory
func (t Task) within(memory int64) Task {
	if t.footprint() > memory {
		t.Others = nil // the copy may still fit
	}
	for len(t.To) > 1 && t.footprint() > memory {
		left := t.To[rand.IntN(len(t.To))].Row
		t.To = slices.DeleteFunc(slices.Clone(t.To), func(p Place) bool { return p.Row == left })
		t.Unread = slices.DeleteFunc(slices.Clone(t.Unread), func(row int) bool { return row == left })
	}
	return t
}

// do works on one job until its rows are with their new holders; the clerk sees to
// their receipts, and reports.
func (c *Crew) do(ctx context.Context, j Job, clerk *clerk) {
	limited, stop := c.limited(ctx, c.patient)
	defer stop()
	began := time.Now()
	delivered, err := c.deliver(limited, j)
	clerk.take(ctx, Result{Job: j, Slow: c.isSlow(time.Since(began)), Err: slowed(limited, err)}, delivered)
}

// isSlow reports whether something has taken so long that it holds others up.
func (c *Crew) isSlow(took time.Duration) bool { return c.Limit > 0 && took >= c.Limit/slowPart }

// limited returns a context that ends when others cannot wait any longer. It has no deadline:
// a holder that is given up then has not failed. Who is patient goes on for much longer, and then
// holds it against the new holder that it waits for: no other crew would try that one.
func (c *Crew) limited(ctx context.Context, patient bool) (limited context.Context, stop func()) {
	limited, cancel := context.WithCancelCause(ctx)
	if c.Limit <= 0 {
		return limited, func() { cancel(nil) }
	}
	limit, cause := c.Limit, fmt.Errorf("%w: %v", ErrSlow, c.Limit)
	if patient {
		limit, cause = patientFactor*c.Limit, nil
		if c.Rate > 0 {
			limit += time.Duration(2*c.Memory/c.Rate) * time.Second // waits for its own budget
		}
	}
	timer := time.AfterFunc(limit, func() { cancel(cause) })
	return limited, func() {
		timer.Stop()
		cancel(nil)
	}
}

// slowed returns ErrSlow instead of an error that comes of it.
func slowed(limited context.Context, err error) error {
	if cause := context.Cause(limited); err != nil && errors.Is(cause, ErrSlow) {
		return cause
	}
	return err
}

// coder returns the coder of a code.
func (c *Crew) coder(code erasure.Code) (*erasure.Coder, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if known := c.coders[code]; known != nil {
		return known, nil
	}
	made, err := erasure.NewCoder(code)
	if err == nil {
		c.coders[code] = made
	}
	return made, err
}
