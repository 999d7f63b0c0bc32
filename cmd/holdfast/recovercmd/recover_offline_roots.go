package recovercmd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/outfile"
	"holdfast/cmd/holdfast/restoring"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/linkguard"
	"holdfast/recovery/offline"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/object"
)

// What a recovery has done with a root.
const (
	rootRestored = "restored"
	rootPresent  = "present"
	rootPartial  = "partial"
	rootLost     = "lost"
)

// diskRootMessage is printed by recover --offline for each IPFS root, with --list and with --bucket _ipfs.
type diskRootMessage struct {
	Root      string `json:"root"`            // the root's CID
	Name      string `json:"name,omitempty"`  // of its pin
	Blocks    int64  `json:"blocks"`          // 0 if it has no pin
	Bytes     int64  `json:"bytes"`           // of those blocks
	Published bool   `json:"published"`       // the root was served without a token
	State     string `json:"state,omitempty"` // restored, present (from an earlier run), partial or lost; empty with --list
	File      string `json:"file,omitempty"`  // the CAR's name in the target
}

func (diskRootMessage) MessageType() string { return "ipfs_root" }

// rootsMessage is printed by recover --offline --bucket _ipfs at its end.
type rootsMessage struct {
	Roots    int `json:"roots"`          // on the disks
	Complete int `json:"roots_complete"` // whose CAR is in the target
}

func (rootsMessage) MessageType() string { return "summary" }

func rootMessage(r roots.Root) diskRootMessage {
	return diskRootMessage{Root: r.CID.String(), Name: r.Name, Blocks: r.Blocks, Bytes: r.Bytes, Published: r.Published}
}

func (d *deadDisks) printRoot(m diskRootMessage) {
	d.Report(m, func() {
		parts := []string{prose.OneLine(m.Name), prose.Mark(m.Blocks > 0, prose.FormatSize(m.Bytes)), prose.Mark(m.Published, "published")}
		if m.State != "" {
			parts = []string{prose.OneLine(m.Name), strings.TrimSuffix(m.State+" in "+m.File, " in ")}
		}
		d.Printf("IPFS root %s: %s\n", m.Root, strings.Join(slices.DeleteFunc(parts, func(p string) bool { return p == "" }), ", "))
	})
}

// listRoots only warns of a failure, since the rest was listed.
func (d *deadDisks) listRoots(ctx context.Context, t *offline.Table) {
	all, err := roots.List(ctx, t)
	if err != nil {
		d.Warn("the IPFS roots cannot be listed: %v", err)
	}
	for _, r := range all {
		d.printRoot(rootMessage(r))
	}
	if len(all) > 0 {
		d.Say("--bucket %s --target DIR writes each IPFS root as a CAR file", roots.Bucket)
	}
}

// restoreRoots writes a CAR for each root. A damaged root does not stop the others.
func (d *deadDisks) restoreRoots(ctx context.Context, t *offline.Table, f offlineFlags) error {
	all, err := d.findRoots(ctx, t)
	if err != nil {
		return err
	}
	if err := linkguard.MkdirAll(f.restore.Options.Target, 0o700); err != nil {
		return err
	}
	slices.SortStableFunc(all, func(a, b roots.Root) int { return rank(a, f.restore.First) - rank(b, f.restore.First) })
	var report bytes.Buffer
	sum, bars := rootsMessage{Roots: len(all)}, d.watchReading(ctx)
	for _, r := range all {
		m := rootMessage(r)
		if m.State, m.File, err = d.restoreRoot(ctx, t, r, f.restore); err != nil {
			bars.Close()
			return fmt.Errorf("restore IPFS root %s: %w", r.CID, err)
		}
		if m.State == rootRestored || m.State == rootPresent {
			sum.Complete++
		}
		bars.Above(func() { d.printRoot(m) })
		_ = json.NewEncoder(&report).Encode(m) // cannot fail in memory
	}
	bars.Close()
	d.Report(sum, func() {
		if sum.Roots > 0 {
			d.Printf("restored %d of %s to %s\n", sum.Complete, prose.Plural(sum.Roots, "IPFS root"), cli.FileName(f.restore.Options.Target))
			d.Say("next: %v, or ipfs dag import FILE", remedy.Command{"import", "car", "FILE"})
		}
	})
	if f.restore.Report != "" {
		err = writeReport(f.restore.ReportFile(d.App), report.Bytes())
	}
	return errors.Join(err, d.endRoots(t, sum.Complete == sum.Roots))
}

func writeReport(to outfile.File, lines []byte) error {
	if err := to.Vacate(); err != nil {
		return err
	}
	file, err := linkguard.OpenFile(to.Path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer to.Remember()
	_, err = file.Write(lines)
	return errors.Join(err, file.Close())
}

// findRoots may return bucket.ErrNoBucket.
func (d *deadDisks) findRoots(ctx context.Context, t *offline.Table) ([]roots.Root, error) {
	if err := bucket.View(ctx, t, roots.Bucket, func(*bucket.Bucket) error { return nil }); err != nil {
		return nil, err
	}
	all, err := roots.List(ctx, t)
	if err == nil && len(all) == 0 {
		d.Warn("no IPFS root is pinned or published; --at TIME takes those of an earlier time")
	}
	return all, err
}

func (d *deadDisks) endRoots(t *offline.Table, whole bool) error {
	if t.Doubt != nil {
		d.Warn("%v", t.Doubt)
	}
	if t.Doubt != nil || !whole {
		return errMissing
	}
	return d.unsearched()
}

// rank returns the first of the patterns of --first that a root's file matches.
func rank(r roots.Root, first []string) int {
	for i, pattern := range first {
		if matches, _ := path.Match(pattern, ipfs.FileName(r)); matches {
			return i
		}
	}
	return len(first)
}

func isLost(err error) bool {
	return errors.Is(err, object.ErrLost) || errors.Is(err, dag.ErrIncomplete)
}

// restoreRoot gives a CAR its name only when it is complete. That name holds the CID, so another content is a damaged copy.
func (d *deadDisks) restoreRoot(ctx context.Context, t *offline.Table, r roots.Root, f restoring.Flags) (state, name string, err error) {
	o := f.Options
	name = ipfs.FileName(r)
	file := filepath.Join(o.Target, name)
	if info, err := os.Lstat(file); err == nil {
		if info.Mode().IsRegular() && hasRoot(file, r) {
			return rootPresent, name, nil
		} else if o.Overwrite == restorer.Never {
			return "", "", fmt.Errorf("%s is not its complete CAR, and --overwrite never keeps that file", cli.FileName(file))
		}
	}
	err = f.Output(d.App, file).Write(r.Bytes, func(w io.Writer) error { return dag.Export(ctx, ipfs.Blocks(t), r.CID, w) })
	switch {
	case !isLost(err):
		return rootRestored, name, err
	case !o.Partial:
		return rootLost, "", nil
	}
	name = strings.TrimSuffix(name, ".car") + ".partial.car"
	return rootPartial, name, f.Output(d.App, filepath.Join(o.Target, name)).Write(r.Bytes, func(w io.Writer) error {
		_, _, err := ipfs.Salvage(ctx, t, r.CID, w, isLost)
		return err
	})
}

func hasRoot(file string, r roots.Root) bool {
	car, err := os.Open(file)
	if err != nil {
		return false
	}
	defer car.Close()
	return dag.Complete(car, r.CID)
}

// inspectRoots reads every root, and names the CARs that lack blocks.
func (d *deadDisks) inspectRoots(ctx context.Context, t *offline.Table) error {
	all, err := d.findRoots(ctx, t)
	if err != nil {
		return err
	}
	var tally offline.Tally
	for _, r := range all {
		read, lost, err := ipfs.Salvage(ctx, t, r.CID, io.Discard, isLost)
		if err != nil {
			return err
		}
		size := max(r.Bytes, read.Bytes+int64(lost)) // a root without a pin has no size
		tally.Files, tally.Bytes = tally.Files+1, tally.Bytes+size
		if lost > 0 {
			tally.LostFiles, tally.MissingBytes = tally.LostFiles+1, tally.MissingBytes+size-read.Bytes
			d.printLoss("", offline.Loss{Path: ipfs.FileName(r), Type: snapshot.File, Size: size, Missing: size - read.Bytes})
		}
	}
	d.printTally(inspectedMessage{Bucket: roots.Bucket, Proof: t.Commit.Proof, DataRead: true}, tally)
	return d.endRoots(t, tally.Whole())
}
