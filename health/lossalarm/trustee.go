package lossalarm

import (
	"context"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
	"holdfast/snapshot/dblog"
	"holdfast/snapshot/loss"
	"holdfast/vault/local"
)

const (
	mostTrusteeBook = 1 << 20
	bookLockTime    = 10 * time.Second
)

// TrusteeBook lists what the read-only gateways of a profile have found. It is a file on their machine.
type TrusteeBook struct {
	loss.Book
	Unread Unread `json:",omitzero"`
}

// UnreadID names the alarm of Unread in an answer.
const UnreadID = "unread"

// Unread says that the buckets cannot be read, unless it is zero.
type Unread struct {
	Since    int64 // the time to go back to, in milliseconds; 0 if they never could be read
	Why      string
	Accepted bool
}

func trusteeFile(path string) atomicfile.JSONFile {
	return atomicfile.JSONFile{Path: path, Limit: mostTrusteeBook, OnDamage: atomicfile.ReportDamage, LockWait: bookLockTime}
}

// ReadTrusteeBook returns an empty book if there is none, and with an error.
func ReadTrusteeBook(file string) (TrusteeBook, error) {
	return atomicfile.LoadJSON[TrusteeBook](trusteeFile(file))
}

// ChangeTrusteeBook changes the book under its lock, and returns it also if it could not be saved. A damaged one begins anew.
func ChangeTrusteeBook(ctx context.Context, file string, change func(*TrusteeBook)) (TrusteeBook, error) {
	return atomicfile.UpdateJSON(ctx, trusteeFile(file), change)
}

// OfTrustee returns the concerns of kind TrusteeLoss. It uses no network.
func OfTrustee(h local.Home, name string, _ time.Time) ([]concern.Concern, error) {
	file, _ := h.TrusteeFiles(name)
	b, err := ReadTrusteeBook(file)
	return b.Concerns(), err
}

// Concerns is Each, with the smaller of many losses as one concern.
func (b TrusteeBook) Concerns() []concern.Concern {
	return append(largest(b.Book, atTrustee), b.Unread.concerns()...)
}

// Each returns a concern for each thing that waits for the trustee.
func (b TrusteeBook) Each() (all []concern.Concern) {
	for _, l := range b.Losses {
		all = append(all, atTrustee(l))
	}
	return append(all, b.Unread.concerns()...)
}

func atTrustee(l loss.InBucket) concern.Concern {
	if database, isLog := dblog.DatabaseOf(l.Bucket); isLog {
		return ofLog(TrusteeLoss, l, database, "on this machine")
	}
	since := time.UnixMilli(l.Since)
	return concern.Concern{
		Kind: TrusteeLoss, Key: l.Key(), Severity: concern.Critical,
		Subject: HappenedIn(l) + "; its state of " + typed.FormatTime(since) + " may expire after the retention",
	}.With(remedy.Stepf("serve that state with: %v; the writer brings it back with: %v", remedy.Command{"serve", "s3", "--read-only", "--at", since.Format(time.RFC3339)}, rewindOf(l)),
		remedy.Stepf("to end this alarm, run on this machine: %v", acceptOf(l)))
}

func (u Unread) concerns() []concern.Concern {
	if u.Why == "" || u.Accepted {
		return nil
	}
	at := "TIME"
	if u.Since > 0 {
		at = time.UnixMilli(u.Since).Format(time.RFC3339)
	}
	return []concern.Concern{concern.Concern{
		Kind: TrusteeLoss, Key: UnreadID, Severity: concern.Critical,
		Subject: "the read-only gateway cannot read the present state of the buckets, so it may miss a loss: " + u.Why,
	}.With(remedy.Stepf("if %v reaches the nodes, serve the last good state with: %v", remedy.Command{"status"}, remedy.Command{"serve", "s3", "--read-only", "--at", at}),
		remedy.Stepf("to end this alarm, run on this machine: %v", remedy.Command{"loss", "accept", "--all-buckets", "--only", UnreadID}))}
}
