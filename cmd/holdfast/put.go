package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"holdfast/internal/atomicfile"
	"holdfast/internal/ident"
	"holdfast/vault"
	"holdfast/vault/object"
	"holdfast/vault/snapshot"
)

func putCommand(a *app) *cobra.Command {
	var allowEmpty bool
	c := &cobra.Command{
		Use: "put FILE...|-", Short: "store objects and print their CIDs", GroupID: groupMerchant, Args: between(1, snapshot.MaxObjects),
		Long: "Stores a file, or standard input, and prints the content ID (CID) of its plaintext (v1, raw,\n" +
			"BLAKE3). The CID is stored encrypted, so no node learns it. Several files go into one snapshot,\n" +
			"which is much faster than storing them one by one; each output line is then a CID, two spaces\n" +
			"and the file name.",
		Example: "  holdfast put contract.pdf\n  holdfast put invoices/*.pdf > cids.txt\n  tar c dir | holdfast put -",
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) > 1 {
				return a.putAll(c.Context(), args)
			}
			r, name, err := a.openObject(args[0])
			if err != nil {
				return err
			}
			defer r.Close()
			return a.put(c.Context(), vault.Backup{Name: name, Stream: r, Object: true, AllowEmpty: allowEmpty || args[0] != "-"}, args)
		},
	}
	a.lineFlags(c)
	c.Flags().BoolVar(&allowEmpty, "allow-empty", false, "accept empty standard input; an empty FILE is always accepted")
	return c
}

func (a *app) openObject(arg string) (io.ReadCloser, string, error) {
	if arg == "-" {
		return io.NopCloser(a.in), "stdin", nil
	}
	info, err := os.Stat(arg) // before it is opened: a pipe without a writer would hold us up
	if err == nil && info.IsDir() {
		return nil, "", usagef("%s is a folder; use holdfast backup", arg)
	}
	if err == nil && !info.Mode().IsRegular() {
		return nil, "", usagef("%s is not a regular file; use holdfast put - < %s", arg, arg)
	}
	f, err := os.Open(arg)
	if err != nil {
		return nil, "", withHint(err, exitFailed, "name a file that can be read")
	}
	return f, filepath.Base(arg), nil
}

// putAll stores several files as objects of one snapshot. All are looked at before the first
// is stored.
func (a *app) putAll(ctx context.Context, args []string) error {
	var b vault.Backup
	taken := map[string]bool{}
	for _, arg := range args {
		if arg == "-" {
			return usagef("standard input (-) cannot be stored together with files")
		}
		r, name, err := a.openObject(arg)
		if err != nil {
			return err
		}
		r.Close()
		for i := 2; taken[name]; i++ {
			name = fmt.Sprintf("%d-%s", i, filepath.Base(arg))
		}
		taken[name] = true
		b.Objects = append(b.Objects, snapshot.NamedStream{Name: name, Open: func() (io.ReadCloser, error) {
			r, _, err := a.openObject(arg)
			return r, err
		}})
	}
	return a.put(ctx, b, args)
}

// put stores what b says, and prints the CID of each of the files that were named.
func (a *app) put(ctx context.Context, b vault.Backup, args []string) error {
	s, err := a.openToAdd(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	start := time.Now()
	if _, err := s.Begin(ctx); err != nil {
		return a.tellNewsDespite(ctx, s, "", err)
	}
	count, files := &object.Counters{}, &snapshot.Counters{}
	bars := a.watch(ctx, []stage{
		{"read", files.Bytes.Load, func() int64 { return 0 }},
		{"place", count.Placed.Load, count.Coded.Load},
	}, nil)
	b.Program, b.Count, b.Archive = "holdfast "+version(), count, snapshot.ArchiveOptions{Counters: files}
	bars.over(s)
	kept := a.watchCheckpoints(&b, bars)
	result, err := s.Backup(ctx, b)
	bars.close()
	if err != nil {
		return a.tellNewsDespite(ctx, s, "", kept.explain(err))
	}
	cid := result.Snapshot.Object
	for i, object := range result.Snapshot.Objects {
		if a.json {
			fields := map[string]any{"message_type": "object", "cid": object.String(), "snapshot_id": result.ID()}
			pathField(fields, args[i])
			a.emit(fields)
		} else {
			a.printf("%s  %s\n", object, oneLine(args[i]))
		}
	}
	if a.json {
		a.emit(map[string]any{
			"message_type": "summary", "cid": cid.String(), "snapshot_id": result.ID(), "total_bytes_processed": result.Snapshot.Stats.Bytes,
			"total_duration": time.Since(start).Seconds(), "durability": result.Durability, "law": listOf(result.Law), "complete": result.Complete(),
		})
	} else if len(result.Snapshot.Objects) == 0 {
		a.printf("%s\n", cid)
	}
	a.tellNews(ctx, s)
	a.sayLaw(result.Law)
	return a.written(a.backupEnd(result), "everything is stored; holdfast snapshots --objects --json has the CIDs")
}

func getCommand(a *app) *cobra.Command {
	var output string
	c := &cobra.Command{
		Use: "get CID", Short: "write one object to standard output, or into a file", GroupID: groupRecovery, Args: exactly(1),
		Example: "  holdfast get bafkr4i... > contract.pdf\n  holdfast get bafkr4i... --output contract.pdf",
		RunE: func(c *cobra.Command, args []string) error {
			cid, err := ident.ParseCID(args[0])
			if err != nil {
				return usage(err)
			}
			if output == "" && a.json {
				return usagef("--json needs --output FILE: the object cannot share standard output with JSON lines")
			}
			if output == "" && terminal(a.out) {
				return usagef("standard output is a terminal; use --output FILE, or redirect it to a file or a pipe")
			}
			return a.get(c.Context(), cid, output)
		},
	}
	a.lineFlags(c)
	c.Flags().StringVarP(&output, "output", "o", "", "write to this file, which appears only when complete (default: standard output)")
	return c
}

func (a *app) get(ctx context.Context, cid ident.CID, output string) error {
	if info, err := os.Lstat(output); err == nil && info.IsDir() {
		return withHint(fmt.Errorf("%s is a folder", output), exitFailed, "give --output the name of a file")
	}
	s, _, err := a.syncedToRead(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	snap, err := s.Catalog.FindObject(ctx, cid)
	if err != nil {
		return err
	}
	count := &object.Counters{}
	v, err := s.Catalog.Read(ctx, snap, count)
	if err != nil {
		return err
	}
	defer v.Close()
	size, err := v.ObjectSize(ctx, cid)
	if err != nil {
		return err
	}
	bars := a.watch(ctx, []stage{{"fetch", count.Restored.Load, func() int64 { return size }}}, nil)
	bars.over(s)
	defer bars.close()
	if output == "" {
		w := bufio.NewWriterSize(a.out, 256<<10)
		if err := v.WriteObject(ctx, cid, w); err != nil {
			return err
		}
		return w.Flush()
	}
	if err := atomicfile.WriteStream(output, size, func(w io.Writer) error { return v.WriteObject(ctx, cid, w) }); err != nil {
		return err
	}
	if a.json {
		a.emit(map[string]any{"message_type": "summary", "cid": cid.String(), "output": output, "bytes_restored": size})
	}
	return nil
}

func cidTexts(all []ident.CID) (out []string) {
	for _, id := range all {
		out = append(out, id.String())
	}
	return out
}
