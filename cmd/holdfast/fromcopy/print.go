package fromcopy

import (
	"fmt"
	"slices"
	"strings"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/offsite/remote"
	"holdfast/recovery/download"
)

// copyMessage is printed by recover --offsite, drill --offsite and vault move --from-offsite when the copy is listed.
type copyMessage struct {
	Address    string    `json:"address"` // of the copy
	Vault      string    `json:"vault"`
	AsOf       *cli.Time `json:"as_of,omitzero"`       // later uploads are left out
	LastUpload *cli.Time `json:"last_upload,omitzero"` // by the provider's clock
	Bytes      int64     `json:"bytes"`                // the size of the copy
	Markers    int       `json:"delete_markers"`       // they are ignored
	Overwrites int       `json:"overwrites"`           // versions that differ from the first of their names
	InPlace    bool      `json:"in_place"`             // nothing is downloaded
	Folder     string    `json:"folder"`               // from which the copy is read
}

func (copyMessage) MessageType() string { return "offsite_copy" }

// downloadMessage is printed by the commands that read an off-site copy, before each part of the download.
type downloadMessage struct {
	Part     string `json:"part"`           // the ledger, the segments without an entry, the metadata or the data
	Files    int64  `json:"files"`          // that the folder still lacks
	Bytes    int64  `json:"bytes"`          // of traffic, and at most of room in the folder
	Restored int64  `json:"bytes_restored"` // that the restored files take besides; 0 if there are none
}

func (downloadMessage) MessageType() string { return "download" }

// uploadMessage is printed by recover --offsite --list for each period in which something has reached the copy.
type uploadMessage struct {
	First      cli.Time `json:"first,omitzero"` // the period's first upload
	Last       cli.Time `json:"last,omitzero"`  // that --as-of takes
	Bytes      int64    `json:"bytes"`          // uploaded in the period
	Entries    int      `json:"entries"`        // snapshots, commits of buckets, holds and changes of devices
	Deletions  int      `json:"deletions"`      // entries that delete snapshots
	Charters   int      `json:"charters"`       // changes of the rules
	Markers    int      `json:"delete_markers"` // attempts to delete an object of the copy
	Overwrites int      `json:"overwrites"`     // attempts to replace one
}

func (uploadMessage) MessageType() string { return "upload" }

func (c *Copy) printListed() {
	a := c.app
	all, ignored := c.Total()
	a.Report(copyMessage{
		Address: c.Address.String(), Vault: c.Vault.String(), AsOf: cli.TimeIfSet(c.AsOf), LastUpload: cli.TimeIfSet(all.Last),
		Bytes: all.Bytes, Markers: all.Markers, Overwrites: all.Overwrites, InPlace: c.IsInPlace(), Folder: c.Dir,
	}, func() {
		switch {
		case all.Last.IsZero():
		default:
			a.Printf("off-site copy: %s, last upload %s\n", prose.FormatSize(all.Bytes), typed.FormatTime(all.Last))
		}
	})
	if !c.AsOf.IsZero() { // a time without an offset is local, and this machine may be in another zone than its owner thinks
		a.Say("--as-of leaves out all that was uploaded after %s", typed.FormatTime(c.AsOf))
	}
	if ignored.Markers+ignored.Overwrites > 0 {
		a.Warn("ignored: %s, the first of %s; if an intruder made them, snapshots and deletions may be his too: "+
			"recover --list shows the uploads, and --as-of TIME leaves out the later ones",
			counted(tally{ignored.Markers, "delete marker"}, tally{ignored.Overwrites, "overwrite"}), typed.FormatTime(ignored.First))
	}
	switch next := c.Successor; {
	case next.IsUnfinished:
		a.WarnAs(messages.WarnNewerVault, "a newer vault began in this copy on %s, but its first upload has not finished; keep both kits, since this one may restore more",
			typed.FormatTime(next.Began))
	case !next.Began.IsZero():
		a.WarnAs(messages.WarnNewerVault, "this copy also holds a newer vault, which began on %s; if you have moved to it, give its kit", typed.FormatTime(next.Began))
	}
}

func (c *Copy) warnOfUnusable() {
	if c.Unusable > 0 {
		c.app.Warn("left out: %s of the history without a version that verifies; they are junk, or else damaged, and a snapshot may be missing",
			prose.Plural(c.Unusable, "file"))
	}
	if c.Unnamed > 0 {
		c.app.Warn("left out: %s that no entry names; they are junk, or of a newer snapshot that has not fully reached the copy",
			prose.Plural(c.Unnamed, "block"))
	}
}

// printPlan is silent about a part that needs no download, except the data.
func (c *Copy) printPlan(part string, cost download.Cost, restored int64) {
	a := c.app
	a.Record(downloadMessage{part, cost.Files, cost.Bytes, restored})
	switch {
	case cost.Files > 0:
		a.Annotatef("to download for %s: %s in %s\n", a.Terms(part, forDisks(part)), prose.FormatSize(cost.Bytes), prose.Plural(int(cost.Files), "file"))
	case part == Data:
		a.Annotatef("to download for %s: nothing\n", part)
	}
	if part == Data && cost.Room() > 0 {
		a.Annotatef("space needed for the download: %s in %s\n", prose.FormatSize(cost.Room()), cli.FileName(c.Dir))
	}
	if restored > 0 {
		a.Annotatef("space needed for the restored files: %s\n", prose.FormatSize(restored))
	}
}

// Parts of a download, as JSON names them. Data is the last.
const (
	ledgerPart = "the ledger"
	Unentered  = "the segments without an entry"
	Data       = "the data"
)

// forDisks names a part for the owner of a store.
func forDisks(part string) string {
	switch part {
	case ledgerPart:
		return "the history"
	case Unentered:
		return "the data that the history lacks"
	}
	return part
}

// offerAsOf shows the uploads before a large ledger is downloaded. An intruder's junk could otherwise keep them
// from view for hours, and with them the time that leaves it out.
func (c *Copy) offerAsOf(ledger download.Cost) {
	const large = 64 << 20
	if ledger.Bytes > large && c.AsOf.IsZero() {
		c.PrintUploads()
		c.app.Warn("the history takes %s; after a break-in much of that may be junk, which --as-of TIME leaves out", prose.FormatSize(ledger.Bytes))
	}
}

// PrintUploads shows when the copy has received what, unless it has done so.
func (c *Copy) PrintUploads() {
	if c.hasShownUploads {
		return
	}
	a := c.app
	c.hasShownUploads = true
	a.Annotatef("uploads, by the %s; --as-of takes such a time:\n", clockOf(c.Address))
	for _, u := range c.Uploads() {
		a.Reportf(uploadMessage{cli.Time(u.First), cli.Time(u.Last), u.Bytes, u.Entries, u.Deletions, u.Charters, u.Markers, u.Overwrites},
			"  %s  %9s  %s\n", typed.FormatTime(u.Last), prose.FormatSize(u.Bytes), describe(u))
	}
}

func clockOf(at remote.Address) string {
	switch {
	case at.IsBucket():
		return "provider's clock"
	case at.IsFriend():
		return "friend's clock"
	}
	return "files' dates"
}

func describe(u download.Upload) string {
	return counted(tally{u.Entries, "commit"}, tally{u.Deletions, "deletion"}, tally{u.Charters, "rule change"},
		tally{u.Markers, "delete marker"}, tally{u.Overwrites, "overwrite"})
}

type tally struct {
	count int
	noun  string
}

func (t tally) String() string { return prose.Plural(t.count, t.noun) }

// counted leaves out what there is none of.
func counted(all ...tally) string {
	var parts []string
	for _, t := range slices.DeleteFunc(all, func(t tally) bool { return t.count == 0 }) {
		parts = append(parts, fmt.Sprint(t))
	}
	return strings.Join(parts, ", ")
}
