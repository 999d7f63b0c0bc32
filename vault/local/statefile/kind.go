package statefile

import (
	"path/filepath"
	"slices"

	"holdfast/ledger"
)

// Kind is a row of the table of state files. Unlike the cache, these files cannot be rebuilt from the members.
type Kind int

// The state files.
const (
	Heads Kind = iota + 1
	Signed
	Draft
	OwnerDraft
	Limited
	Held // this and the next two are only read: their content moves into Censuses
	HeldLists
	Mounts
	Censuses
	Restored
	Vetoed
	RevokedElsewhere
	Retired
	RewriteTraces
	Seen
	Recorded
	Declined
	AccessKeys
	RevokedKeys
	Gateway
	GatewayReport
	Aside
	TrusteeLosses
	TrusteeCensuses
	TrusteePast
	IgnoreFiles
	Handover
	Drops
	LogSilences
)

// HeadsName is the name of Heads, for package replica to export as a constant.
const HeadsName = "heads"

type row struct {
	name  string
	limit int    // bytes; a longer file is not read
	loss  string // what happens without the file
}

const (
	mib      = 1 << 20
	maxDraft = ledger.MaxBody + mib // a body and its entry
)

// table is indexed by Kind. A test compares it with docs/spec/durability.md.
func table() []row {
	return []row{
		Heads:            {HeadsName, mib, "members can show an older history than this machine has seen, unnoticed"},
		Signed:           {"signed", 256 * mib, "all snapshots with this device's key count as this machine's, so backups reuse their data"},
		Draft:            {"draft", maxDraft, "the entry of an interrupted backup is not offered again"},
		OwnerDraft:       {"owner-draft", maxDraft, "an interrupted entry of the owner is not offered again"},
		Limited:          {"limited", 20, "`status` misses that the members' ledgers are full, until they refuse the next backup"},
		Held:             {"held", mib, "the next backup may not notice an unmounted disk"},
		HeldLists:        {"held-lists", mib, "the next backup of over 100 paths may not notice an unmounted disk"},
		Mounts:           {"mounts", mib, "the next backup may not notice an unmounted disk whose mount point is gone too"},
		Censuses:         {"censuses", 32 * mib, "the next backup may not notice an unmounted disk; on a device that may not read, it does not notice a sudden loss, and forgets an open one"},
		Restored:         {"restored", mib, "accepting a loss after its restore marks such losses as normal, until a backup finds the files again"},
		Vetoed:           {"vetoed", 64 * mib, "a keep policy asks again for snapshots whose veto or undo the members no longer show"},
		RevokedElsewhere: {"revoked-elsewhere", 16 * mib, "a keep policy trusts copies from devices that another vault has revoked"},
		Retired:          {"retired", 256 * mib, "backups may keep segments that `compact` or `rewrite` was to free"},
		RewriteTraces:    {"rewrite-traces", 64 * mib, "`rewrite` no longer finds the content that earlier runs have left"},
		Seen:             {"seen", 64 * mib, "open news are shown again, and those that are over are not shown"},
		Recorded:         {"recorded", mib, "news of this machine's own commands is shown in full"},
		Declined:         {"declined", mib, "`status` and `vault change --follow-network` propose again the operators that were declined there"},
		AccessKeys:       {"s3-keys.toml", mib, "S3 clients are refused, and the next `serve s3` makes a new first key"},
		RevokedKeys:      {"revoked-keys", 64 * mib, "removals of keys that have not reached the vault are forgotten; while it is damaged, a gateway accepts no key"},
		Gateway:          {"gateway", mib, "commands cannot reach the gateway that runs; it writes the file at each start, and removes it when it stops"},
		GatewayReport:    {"gateway-concerns", mib, "`status` misses the alarms of the gateway until it finds them again"},
		Aside:            {"aside", 20, "the vault that `vault move` fills, or has replaced, makes every command need `--vault`"},
		TrusteeLosses:    {"trustee-losses", mib, "the alarms of a read-only gateway end, and its `--always` is forgotten"},
		TrusteeCensuses:  {"trustee-censuses", 1024 * mib, "a read-only gateway misses a sudden loss from when it was off"},
		TrusteePast:      {"trustee-past", mib, "a read-only gateway forgets which holds it expects, and its alarms about them"},
		IgnoreFiles:      {"ignore-files", 32 * mib, "every ignore file is news again"},
		Handover:         {"handover", 64 * mib, "the first backup after a move or a recovery may not notice a sudden loss"},
		Drops:            {"drops", mib, "news of what has dropped out of a job's backup, or has rotted, are not sent or shown"},
		LogSilences:      {"log-silences", mib, "an accepted silence of a database's log raises its alarm again"},
	}
}

// In returns the file of this kind in a vault's folder.
func (k Kind) In(dir string) File { return k.At(filepath.Join(dir, table()[k].name)) }

// At returns a file of this kind that has another name or place.
func (k Kind) At(path string) File { return File{Path: path, Limit: table()[k].limit} }

// PrecedesProfile reports whether a name is that of a file which a create or join writes before the profile.
func PrecedesProfile(name string) bool {
	return slices.ContainsFunc([]Kind{Seen, Heads, OwnerDraft}, func(k Kind) bool { return table()[k].name == name })
}
