package offsitecmd

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/offsite"
	"holdfast/offsite/destination"
)

// copyMessage is printed by offsite list for each copy, as the last run has left it.
type copyMessage struct {
	ID          string    `json:"id"`                     // of the copy
	Address     string    `json:"address"`                // of the copy
	Name        string    `json:"name,omitempty"`         // of a friend
	Locked      bool      `json:"locked"`                 // the provider's locks were proved
	Complete    *cli.Time `json:"complete,omitempty"`     // it has every commit up to then
	Uncommitted bool      `json:"uncommitted"`            // it lacks, or may lack, writes to buckets that had no commit then
	LockedUntil *cli.Time `json:"locked_until,omitempty"` // the end of the earliest lock
	Verified    *cli.Time `json:"verified,omitempty"`     // the last listing with samples
	Due         cli.Time  `json:"due"`                    // when it becomes overdue
	Objects     int64     `json:"objects"`                // in the copy
	Bytes       int64     `json:"bytes"`                  // their size
	Failure     string    `json:"failure,omitempty"`      // of the last run
	Troubles    []string  `json:"troubles,omitempty"`     // forked, harmed, key-refused, lock-runs-out, failing, overdue or unread

	UncommittedBytes int64     `json:"uncommitted_bytes,omitempty"` // of those writes, if they could be seen
	UncommittedSince *cli.Time `json:"uncommitted_since,omitempty"` // the time of the last commit before them
}

func (copyMessage) MessageType() string { return "offsite_copy" }

func messageOf(r destination.Record, now time.Time) copyMessage {
	m := copyMessage{
		ID: r.ID, Address: r.Address.String(), Name: r.FriendName(), Locked: r.Locked, Complete: cli.TimeIfSet(r.Complete), LockedUntil: cli.TimeIfSet(r.SafeUntil()),
		Verified: cli.TimeIfSet(r.Verified), Due: cli.Time(r.Due()), Objects: r.Objects, Bytes: r.Bytes, Failure: r.Failure.Text,
	}
	if r.LacksWrites() {
		m.Uncommitted, m.UncommittedBytes, m.UncommittedSince = true, r.Uncommitted.Bytes, cli.TimeIfSet(r.Uncommitted.Since)
	}
	if r.Failure.Cause == destination.Gone || r.HasEnded(now) {
		m.Complete = nil
	}
	for _, t := range r.Troubles(now) {
		m.Troubles = append(m.Troubles, string(t))
	}
	return m
}

func listCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "list the copies as the last runs have left them", Args: cli.Exactly(0),
		Long:    "Asks no provider. To look at a copy itself, run holdfast offsite check.\nWith --verbose, or in a pipe, it shows a friend's address in place of his name.",
		Example: "  holdfast offsite list",
		RunE:    func(*cobra.Command, []string) error { return list(a) },
	}
}

func list(a *cli.App) error {
	c, err := configOf(a)
	if err != nil {
		return err
	}
	records, err := c.Book().List()
	now := a.Clock()
	concerns, _ := health.OfOffsite(c.Home, c.Profile.Name, now) // it reads the same files
	if i := slices.IndexFunc(concerns, func(one concern.Concern) bool { return one.Key == health.AskedKey }); i >= 0 {
		a.Warn("%s", concerns[i])
	} else if len(records) == 0 && err == nil {
		a.Say("this vault has no off-site copy; to add one: %v", health.HintOffsite())
	}
	for _, r := range records {
		a.Report(messageOf(r, now), func() {
			a.Printf("%.*s  %s\n", shortID, r.ID, heading(a, r.Settings))
			for _, line := range details(r, c, now) {
				a.PrintFolded("    ", "  "+line)
			}
			for _, one := range concerns {
				if one.Key == r.ID {
					a.PrintFolded("    ", "  "+cmp.Or(prose.Mark(one.NeedsPerson(), "ALARM"), "note")+": "+one.Subject)
					a.PrintFolded("    ", "  next: "+a.Sprintf("%v", one.Plan()))
				}
			}
		})
	}
	return err
}

func details(r destination.Record, c offsite.Config, now time.Time) []string {
	size := prose.FormatSize(r.Bytes) + " in " + prose.Plural(int(r.Objects), "object")
	if !r.Verified.IsZero() {
		size += "; verified " + health.Moment(r.Verified, now)
	}
	lines := []string{stateText(r, now), size + prose.Mark(r.Upload > 0, "; sends at most "+cli.LineRate(r.Upload).String())}
	if r.LacksWrites() {
		lines = append(lines, lacksText(r))
	}
	switch {
	case r.Failure.Cause == destination.Away && r.Address.IsFolder():
		lines = append(lines, awayText(r, now))
	case r.Failure.Cause == destination.Away && r.Address.IsFriend():
		lines = append(lines, awayText(r, now), "the last run says: "+r.Failure.Text)
	case r.Failure.Cause != "":
		lines = append(lines, "the last run failed: "+r.Failure.Text)
	}
	f := r.Former
	locks := prose.Mark(f.LockedUntil.After(now), ", and is locked only until "+health.Date(f.LockedUntil, now))
	isSource, isCarried := f.Vault == c.MovedFrom.Vault, c.MovedFrom.Whole && !f.Uncarried
	switch {
	case !f.Vault.Defined():
	case isSource && !isCarried:
		lines = append(lines, fmt.Sprintf("the copy of the former vault %.8s (%s) was left there%s; it may have data that the move did not carry, so keep its kit",
			f.Vault.Hex(), prose.FormatSize(f.Bytes), locks))
	case isSource && f.Compared:
		lines = append(lines, fmt.Sprintf("the copy of the former vault %.8s (%s) is deleted as its locks end", f.Vault.Hex(), prose.FormatSize(f.Bytes)))
	default:
		lines = append(lines, fmt.Sprintf("the copy of the former vault %.8s (%s) was left there%s", f.Vault.Hex(), prose.FormatSize(f.Bytes), locks))
	}
	return lines
}

// stateText says how far a copy is. What it survives depends on the kit too, which status knows.
func stateText(r destination.Record, now time.Time) string {
	switch {
	case r.Failure.Cause == destination.Gone || r.HasEnded(now):
		return "cannot be relied on now"
	case r.Fork.IsOpen():
		return "has another branch of the vault's history"
	case !r.IsComplete():
		return "not complete yet"
	case r.AwaitsRepair():
		return "cannot be relied on now"
	}
	locks := "not locked, so not safe from root"
	if r.IsLocked(now) {
		locks = health.LockText(r.SafeUntil(), now)
	}
	return "complete as of " + health.Moment(r.AsOf(), now) + "; " + locks
}

func lacksText(r destination.Record) string {
	if r.Uncommitted.Bytes == 0 {
		return "it lacks any later writes to buckets: this run could not see the uncommitted ones"
	}
	return "it lacks " + prose.FormatSize(r.Uncommitted.Bytes) + " of later writes to buckets, which were not committed yet"
}

// awayText describes a disk or a friend that a run has not reached.
func awayText(r destination.Record, now time.Time) string {
	what, next := "the disk is away; ", "plug it in by "
	if r.Address.IsFriend() {
		what, next = "your friend's machine does not answer: it is off, or an address has changed; ", "a later run catches up, and the copy is overdue from "
	}
	if now.After(r.Due()) {
		next = "it is overdue since "
	}
	return what + next + health.Date(r.Due(), now)
}
