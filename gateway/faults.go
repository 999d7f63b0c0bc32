package gateway

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/health/situation"
	"holdfast/internal/concern"
	"holdfast/internal/errkind"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/p2p/denial"
	"holdfast/vault/buckets/bucketview"
)

const (
	// unwritableAfter is how long writes may be refused before that needs a person. Nodes and routers restart sooner.
	unwritableAfter = 10 * time.Minute
	// roomAfter is how long uploads must be accepted again. Each commit frees a little, which a busy client fills at once.
	roomAfter = 30 * time.Second
	// uncommittedAfter is three times the usual time between two commits.
	uncommittedAfter = 3 * time.Hour
)

// spells is what the gateway remembers from one check to the next.
type spells struct {
	refusing time.Time // since when it is not ready; zero while it is
	lastFull time.Time

	keys      *accesskeys.Set // at the last check
	keysSum   [sha256.Size]byte
	keysWrong time.Time // since when they are missing, or are not the writer's; zero otherwise
}

// condition is all that decides about the faults of the gateway that writes.
type condition struct {
	Status
	now time.Time
	spells
	expires bool            // the charter has automatic expiry
	store   situation.Store // zero while there is no trouble
}

// next is nextFor the condition's trouble.
func (c condition) next() remedy.Remedy {
	c.store.Alone = c.OwnStore
	return nextFor(c.store, c.Trouble)
}

// faults returns the concerns of each kind that can be judged in this condition. One cause gives one concern: while
// writes are refused, room and commits are not judged.
func (c condition) faults() map[concern.Kind][]concern.Concern {
	found := map[concern.Kind][]concern.Concern{}
	judge := func(stands bool, one concern.Concern) {
		if found[one.Kind] = nil; stands {
			found[one.Kind] = []concern.Concern{one}
		}
	}
	replaced := errors.Is(c.Trouble, tablestore.ErrOtherWriter)
	judge(replaced, concern.Concern{
		Kind: bucketview.GatewayReplaced, Severity: concern.Note,
		Subject: "another gateway has taken over the buckets, so this one only reads",
		Next:    "stop this gateway; if you did not order the takeover, another person has the recovery kit",
	})
	if fine := c.Ready || c.Standby; fine || !replaced && c.now.Sub(c.refusing) >= unwritableAfter {
		judge(!fine, c.unwritable())
	}
	if c.Ready && !c.Stale {
		if c.Full || c.now.Sub(c.lastFull) >= roomAfter {
			judge(c.Full, c.full())
		}
		judge(c.Uncommitted > 0 && c.now.Sub(c.Since) >= uncommittedAfter, c.uncommitted())
	}
	return found
}

func (c condition) unwritable() concern.Concern {
	cause := causeIn(c.OwnStore && !c.Full, c.Why, c.Trouble)
	one := concern.Concern{
		Kind: bucketview.GatewayUnwritable, Severity: concern.Critical,
		Subject: fmt.Sprintf("the gateway has refused all writes since %s: %s", typed.FormatTime(c.refusing), cause),
	}.With(remedy.Stepf("check this machine's network connection, and %v", startNodes()))
	if c.OwnStore {
		one = one.With(remedy.Stepf("%v%s", mendDisks(), retried))
	}
	switch {
	case errors.Is(c.Trouble, tablestore.ErrWaits), errkind.Of(c.Trouble) == errkind.NoRight:
		one = one.With(c.next())
	case errors.Is(c.Trouble, table.ErrLost), errors.Is(c.Trouble, tablestore.ErrUnusable):
		one = one.With(remedy.Stepf("waiting does not help; %v",
			afterLoss(c.store, remedy.Stepf("stop the gateway, and go on from an earlier state with %v", remedy.Command{"serve", "s3", "--take-over", "--at", "TIME", "--phrase-file", "KIT"}))))
	case errors.Is(c.Trouble, tablestore.ErrUnsaved):
		one.Next = "free space on this machine's disk, or repair it"
	case errors.As(c.Trouble, new(*tablestore.UnheardError)):
		one = one.With(remedy.Stepf("have those nodes started or repaired"),
			remedy.Stepf("stop the gateway and run %v", remedy.Command{"serve", "s3", "--without", "OPERATOR"}).When("only if one is gone for good"))
		if c.OwnStore {
			one = one.With(mendDisks(),
				remedy.Stepf("stop the gateway and run %v, with the names above", remedy.Command{"serve", "s3", "--without", "NAME"}).When("only if one is gone for good"))
		}
	case denial.In(c.Trouble), c.OwnStore && isFull(c.Trouble):
		one = one.With(c.next())
	}
	return one
}

func (c condition) full() concern.Concern {
	one := concern.Concern{
		Kind: bucketview.GatewayFull, Severity: concern.Critical,
		Subject: "the gateway refuses uploads, because the nodes have no space left for this vault",
	}.With(c.makeRoom()...)
	if c.OwnStore {
		one.Subject = "the gateway refuses uploads, because the store has no space left for this vault"
	}
	if c.store.HasBrokenDisk() {
		one.Subject = "the gateway refuses uploads, because " + c.store.Cause()
	}
	return one
}

// The remedies for a lack of room at the nodes.
const (
	askForSpace   remedy.Kind = "ask_for_space"
	deleteObjects remedy.Kind = "delete_objects"
)

const askForMore = "ask the operators for more space"

// makeRoom chooses the remedies for a full vault.
func (c condition) makeRoom() remedy.Plan {
	ask := askForMore
	remove := remedy.Remedy{Kind: deleteObjects, Destroys: true, Text: "or delete objects"}
	canFreeSpace := c.Writable && c.Needs == 0 // the space of objects returns only through deletions and compaction
	switch {
	case c.store.HasBrokenDisk():
		return c.store.Next()
	case c.OwnStore && canFreeSpace:
		return c.store.MakeRoomForBuckets()
	case c.OwnStore:
		return c.store.MakeRoom()
	case c.Needs > 0:
		ask = c.Shortage()
	case !c.Writable:
		return remedy.Plan{situation.LargerOffer(askForSpace, ask+", since even deletions need some")}
	case c.expires:
		remove.Text += ", whose space returns after the retention"
	default:
		remove.Text += ", and then request their space back with " + remedy.Here
		remove.Command = remedy.Command{"bucket", "forget", "--phrase-file", "KIT"}
	}
	return remedy.Plan{situation.LargerOffer(askForSpace, ask), remove}
}

func (c condition) uncommitted() concern.Concern {
	one := concern.Concern{
		Kind: bucketview.GatewayUncommitted, Severity: concern.Warning,
		Wait: time.Minute, // a machine that has slept commits as soon as it wakes
		Subject: fmt.Sprintf("the gateway has not committed its writes since %s, so they are neither audited nor repaired",
			typed.FormatTime(c.Since)),
	}.With(c.next())
	if c.Trouble != nil {
		one.Subject += ": " + causeIn(c.OwnStore, c.Trouble.Error(), c.Trouble)
	}
	return one
}

// checkFaults reports the faults of the present condition.
func (g *Gateway) checkFaults(s Status, past *spells) {
	now := g.now()
	if s.Ready || s.Standby {
		past.refusing = time.Time{}
	} else if past.refusing.IsZero() {
		past.refusing = now
	}
	if s.Full {
		past.lastFull = now
	}
	c := condition{Status: s, spells: *past, now: now, expires: g.expires.Load()}
	isUnwritable := !past.refusing.IsZero() && now.Sub(past.refusing) >= unwritableAfter
	isLate := s.Uncommitted > 0 && now.Sub(s.Since) >= uncommittedAfter
	if isUnwritable || isLate || s.Full {
		c.store = g.situation()
	}
	if isUnwritable {
		c.OwnStore = c.OwnStore || c.store.Alone
	}
	g.checkLost(s.Losses)
	g.checkChanges(s.Changes)
	g.checkKeys(s, past)
	if s.Standby {
		g.leaveToWriter()
	}
	for kind, all := range c.faults() {
		g.report(kind, all...)
	}
}
