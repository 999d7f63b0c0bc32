package recovercmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/recovery/disks"
	"holdfast/recovery/offline"
	"holdfast/recovery/settings"
	"holdfast/store/seats"
	"holdfast/vault/catalog"
)

// PrintFindings says what the disks have, and why they may not show the newest snapshot.
func (d *deadDisks) printFindings() {
	f := d.Findings
	d.Report(disksMessage{
		Vault: d.ID.String(), Volumes: len(d.set.Volumes), Ledgers: f.Ledgers, Members: f.Members,
		ShardFiles: f.ShardFiles, Segments: f.Segments, Snapshots: len(d.Listed()), EntriesDamaged: f.Damaged,
		EntriesAbsent: f.Gaps, SegmentsUnexplained: f.Unexplained, SegmentsUnclaimed: f.Unclaimed, SnapshotsForeign: f.Foreign,
		HasBuckets: d.HasBuckets(),
	}, func() {
		content := prose.Plural(len(d.Listed()), "snapshot")
		if d.HasBuckets() {
			content += ", and buckets"
		}
		if d.offsite == nil && !d.OmitsNetworkRows() {
			content = fmt.Sprintf("%s, %d with its ledger: %s, %s", prose.Plural(len(d.set.Volumes), "volume"), f.Ledgers, prose.Plural(f.ShardFiles, "shard file"), content)
		}
		d.Printf("vault %s\n%s\n", d.ID, content)
	})
	switch {
	case f.Members == 0:
		d.Warn("%s", d.Terms("no copy of the first rules is intact: the keys come from a damaged or later one, and no certificate can be verified",
			"no copy of the vault's first rules is intact, so it cannot be verified which backups were finished"))
	case f.BrokenChain:
		d.Warn("%s", d.Terms("a change of the rules cannot be verified from these disks, nor can the certificates after it",
			"a change of the vault's rules cannot be verified from these disks, nor which backups were finished after it"))
	}
	if f.Unvouched {
		d.Warn("without the first rules, guardians' key files do not prove that this is your vault: a forged disk could have supplied all of it; check the files, or use the words or a share code")
	}
	if f.Damaged+f.Gaps > 0 {
		d.Warn("the history on these disks is incomplete; unreadable entries: %d, absent snapshots: %d", f.Damaged, f.Gaps)
	}
	if f.Unexplained > 0 {
		d.Warn("newer snapshots may exist: no entry here names %s to be read; more disks may show them",
			d.Terms(prose.Plural(f.Unexplained, "segment")+" with too few shards", "some data that has too few pieces"))
	}
	if f.Unclaimed > 0 {
		d.Warn("newer snapshots may exist: no snapshot here owns %s of data, as also happens after an interrupted backup; more disks may show them", prose.Plural(f.Unclaimed, "block"))
	}
	if f.Foreign > 0 {
		d.Warn("ignored: %s that no known device of this vault has signed", prose.Plural(f.Foreign, "snapshot"))
	}
	if f.Locked > 0 {
		d.Warn("newer snapshots may exist: %s cannot be decrypted; if the vault's key was often rotated, add --search-all", prose.Plural(f.Locked, "snapshot"))
	}
	if d.offsite == nil {
		d.Say("the disks show the vault as it was when they last ran; later snapshots are not on them")
	}
}

func (d *deadDisks) printCopied(c disks.Copied, dir string) {
	d.Reportf(copiedMessage{Files: c.Files, Bytes: c.Bytes, FilesSkipped: c.Skipped, FilesDamaged: c.Damaged},
		"copied %s, %s to %s; %d were there already, %d could not be read whole\n", prose.Plural(int(c.Files), "file"), prose.FormatSize(c.Bytes), cli.FileName(dir), c.Skipped, c.Damaged)
}

// doubt says why a snapshot is not as good as a certified one; it is empty if it is.
func doubt(s offline.Snapshot, choice prose.Terms) string {
	switch {
	case s.MaybeUndone:
		return "was deleted, and the undo of that cannot be verified from these disks"
	case s.Released:
		return "was deleted"
	case s.Revoked:
		return choice.Of("has no certificate", "is not known to be finished") + ", and its device was revoked or has no enrolment on these disks"
	case s.Branch.Defined():
		return fmt.Sprintf("is of branch %.8s", s.Branch.Hex())
	case s.Abandoned:
		return "seems to be of a backup that failed"
	case s.Proof == offline.Signed:
		return "is signed by its device, but " + choice.Of("has no certificate on these disks", "these disks do not show that it was finished")
	case s.Proof == offline.NoEntry:
		return "is signed by its device, but " + choice.Of("has no ledger entry on these disks", "the history on these disks lacks it")
	}
	return ""
}

// tellProof warns of what is doubtful about a snapshot, and of its flaws at a path.
func (d *deadDisks) tellProof(ctx context.Context, snap catalog.Snapshot, path string) {
	if text := doubt(d.Describe(snap), d.Terms); text != "" {
		d.Warn("snapshot %.8s %s; its files are verified as usual", snap.ID(), text)
	}
	d.Examiner().Warn(ctx, snap, snap.SpellBySources(path), d.Warn)
}

func (d *deadDisks) printList(ctx context.Context, at time.Time) error {
	examiner := d.Examiner()
	for _, s := range d.Listed() {
		s.Snapshot = examiner.Marked(ctx, s.Snapshot)
		d.ReportFunc(func() cli.Message {
			m := diskSnapshotMessage{Message: snaps.MessageOf(s.Snapshot), Proof: string(s.Proof), Released: s.Released, Abandoned: s.Abandoned, Revoked: s.Revoked}
			m.Height = s.Height
			if d.offsite != nil {
				m.Uploaded = cli.TimeIfSet(d.offsite.Uploaded(s.Link.CID))
			}
			m.Branch = prose.Mark(s.Branch.Defined(), s.Branch.Hex())
			return m
		}, func() {
			snaps.PrintSnapshot(d.App, s.Snapshot)
			for _, text := range []string{doubt(s, d.Terms), d.uploadOf(s)} {
				if text != "" {
					d.Printf("          %s\n", text)
				}
			}
		})
	}
	kinds := d.listedKinds()
	d.listBuckets(ctx, at, kinds)
	d.EmitKinds(kinds)
	d.PrintKinds("found", kinds)
	if d.offsite != nil {
		d.offsite.PrintUploads()
	}
	return d.Written(context.Cause(ctx), remedy.Stepf("free disk space and run the same command again"))
}

// lost says which disks would help and which earlier snapshots are whole, and returns the end of the command.
func (d *deadDisks) lost(ctx context.Context, incomplete []catalog.Snapshot, err error) error {
	d.Hints.NoteSettings(settings.OfDisks(d.Vault))
	if d.offsite != nil && !d.denied() {
		d.isInterrupted = d.wereInterrupted(incomplete)
		d.printEarlier(ctx, incomplete)
		return lostInCopy(err)
	}
	help := d.Help()
	d.printHelp(help)
	d.printEarlier(ctx, incomplete)
	if d.reused {
		d.Warn("files that an earlier run has copied were not read again; if a disk's image has become better since, mount it at another path")
	}
	if d.denied() {
		return exit.WithHint(err, exit.Failed, d.hintDenied())
	}
	return exit.WithRemedy(err, exit.Lost, remedy.Remedy{Kind: situation.PlugIn, Text: "run the same command with more disks" + d.hintedDisks(help)},
		situation.GivingUp("recover --offline --partial writes what is left of damaged files", nil))
}

// printEarlier names the incomplete snapshots, and for each an earlier one that seems whole, with the command that takes it.
func (d *deadDisks) printEarlier(ctx context.Context, incomplete []catalog.Snapshot) {
	for _, snap := range incomplete {
		d.Annotatef("incomplete: snapshot %.8s of host %s, %s\n", snap.ID(), snap.Info.Host, snaps.SourceText(snap))
		s, ok := d.Earlier(ctx, snap)
		if !ok {
			continue
		}
		d.Report(earlierMessage{SnapshotID: s.ID(), InsteadOf: snap.ID(), Time: cli.Time(s.When())}, func() {
			d.Printf("  the earlier snapshot %.8s of %s seems whole: --snapshot %.8s\n", s.ID(), typed.FormatTime(s.When()), s.ID())
			if command := commandFor(d.Args, s.ID()[:8]); command != "" {
				d.Printf("  run: %s\n", command)
			}
		})
	}
}

// maxHinted is how many operators a hint names.
const maxHinted = 4

// hintedDisks names no seats to the owner of a store, whose kit has the folders.
func (d *deadDisks) hintedDisks(h offline.Help) string {
	if d.HidesNetwork() && areSeats(h) {
		return ", which the kit names"
	}
	return bestOf(h)
}

// areSeats reports whether no other person's disk would help.
func areSeats(h offline.Help) bool {
	return !slices.ContainsFunc(h.Operators, func(o offline.Operator) bool { return !seats.IsName(o.Name) })
}

func bestOf(h offline.Help) string {
	var names []string
	for _, o := range h.Operators {
		if !o.Given && len(names) < maxHinted {
			names = append(names, visible.Name(o.Name))
		}
	}
	if len(names) == 0 {
		return ""
	}
	return ", such as those of " + strings.Join(names, " or ")
}

func (d *deadDisks) printHelp(h offline.Help) {
	d.ReportFunc(func() cli.Message {
		m := neededMessage{Segments: h.Segments, Shards: h.Shards, Operators: []neededOperator{}}
		for _, o := range h.Operators {
			m.Operators = append(m.Operators, neededOperator{Name: o.Name, Operator: o.Key.String(), Segments: o.Segments, Given: o.Given})
		}
		return m
	}, func() {
		if d.OmitsNetworkRows() && areSeats(h) {
			if h.Segments > 0 {
				d.Printf("some data has too few pieces on these disks\n")
			}
			return
		}
		if h.Segments > 0 {
			d.Printf("too few shards: %s; each needs at most %d more\n", prose.Plural(h.Segments, "segment"), h.Shards)
		}
		if len(h.Operators) > 0 {
			d.Printf("the disks of these operators would help:\n")
		}
		for _, o := range h.Operators {
			text := "a member; no entry here says which shards it holds"
			if o.Segments > 0 {
				text = fmt.Sprintf("holds missing shards of %s", prose.Plural(o.Segments, "segment"))
			}
			if o.Given {
				text += "; the disk given is too old or damaged"
			}
			d.Printf("  %-16s %s  %s\n", visible.Name(o.Name), o.Key, text)
		}
	})
}
