package snaps

import (
	"context"
	"strings"

	"holdfast/app/messages"
	"holdfast/bucket"
	"holdfast/bucket/locked"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/buckets/buckettree"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/datakind"
)

// VersionsHelp describes the flag --versions.
const VersionsHelp = "with --bucket: which other versions go into the folder %versions: none, locked or all"

// ParseVersions reads --versions, which needs --bucket and does not go with --at. Empty text gives the empty choice.
func ParseVersions(text, name, at string) (buckettree.Which, error) {
	switch {
	case text == "":
		return "", nil
	case name == "":
		return "", exit.Usagef("--versions needs --bucket NAME")
	case at != "":
		return "", exit.Usagef("--versions cannot be used with --at; without --at, it finds locked versions of any time")
	}
	which, err := buckettree.ParseWhich(text)
	if err != nil {
		return "", exit.BadValue("versions", err)
	}
	return which, nil
}

// TellVersions says where a bucket's other versions go, and how many are left out.
func TellVersions(a *cli.App, n buckettree.Versions) {
	if n.Added > 0 {
		a.Say("the folder %s gets the versions that are not current: %d", buckettree.VersionsFolder, n.Added)
	}
	if n.LockedLeftOut > 0 {
		a.WarnAs(messages.WarnNotRestored, "left out: %s that a client sees only by ID, or not at all; add --versions locked", datakind.LockedVersions.Count(n.LockedLeftOut))
	}
	if older := n.LeftOut - n.LockedLeftOut; older > 0 && a.JSON {
		a.WarnAs(messages.WarnNotRestored, "left out: %s; add --versions all", prose.Plural(int(older), "older version"))
	} else if older > 0 {
		a.Say("left out: %s; add --versions all", prose.Plural(int(older), "older version"))
	}
}

// lockedMessage is printed by bucket locked, and by recover --offline --list --bucket, for each locked version.
type lockedMessage struct {
	Bucket    string       `json:"bucket"`
	Key       string       `json:"key"` // of the object
	Version   string       `json:"version_id"`
	State     locked.State `json:"state"`                 // current, hidden, unlocked or dropped
	Size      int64        `json:"size"`                  // in bytes
	Modified  cli.Time     `json:"modified,omitzero"`     // when the version was written
	Mode      string       `json:"mode,omitempty"`        // governance or compliance
	Until     *cli.Time    `json:"retain_until,omitzero"` // the end of its lock
	LegalHold bool         `json:"legal_hold"`
	Hold      string       `json:"hold,omitempty"` // the first commit that keeps it; absent until the gateway's next upkeep
}

func (lockedMessage) MessageType() string { return "locked_version" }

// PrintLocked lists the locked versions of one bucket, or of all for the empty name, and counts them by state.
func PrintLocked(ctx context.Context, a *cli.App, set *locked.Set, name string) (n map[locked.State]int64, err error) {
	n = map[locked.State]int64{}
	a.Buffered(func() {
		var v locked.Version
		for v, err = range set.Versions(ctx, name) {
			if err == nil {
				printLocked(a, v)
				n[v.State]++
			}
		}
	})
	return n, err
}

func printLocked(a *cli.App, v locked.Version) {
	m := lockedMessage{
		Bucket: v.Bucket, Key: v.Key, Version: string(v.Version()), State: v.State, Size: v.Size, Modified: cli.Time(v.Modified),
		LegalHold: v.Lock.Hold == bucket.HoldOn,
	}
	var locks []string
	if v.Lock.Mode != bucket.NoMode {
		if m.Mode, m.Until = "governance", cli.TimeIfSet(v.Lock.Until); v.Lock.Mode == bucket.Compliance {
			m.Mode = "compliance"
		}
		locks = append(locks, m.Mode+" until "+typed.FormatTime(v.Lock.Until))
	}
	if m.LegalHold {
		locks = append(locks, "legal hold")
	}
	if v.Hold.Defined() {
		m.Hold = v.Hold.Hex()
	}
	a.Reportf(m, "%s  %-16s  %-8s  %8s  %s  %s\n", v.Bucket, m.Version, v.State, prose.FormatSize(v.Size), strings.Join(locks, ", "), v.Key)
}

// OpenLocked reads the buckets and their holds, through a session whose Sync has just given st. Closing the table closes the set.
func OpenLocked(ctx context.Context, s *vault.Session, st poll.Standing) (*bucketview.Table, *locked.Set, error) {
	if !s.Replica.Rights().CanRead() {
		return nil, nil, ErrMayNotRead()
	}
	t, err := bucketview.OpenWithHolds(ctx, s.Replica, st)
	if err != nil {
		return nil, nil, explainTable(err)
	}
	set, err := t.Locked(ctx)
	if err != nil {
		t.Close()
		return nil, nil, err
	}
	return t, set, nil
}
