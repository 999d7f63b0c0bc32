package backupcmd

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/backup"
	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/outfile"
	"holdfast/cmd/holdfast/progress"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault/backuprun"
	"holdfast/vault/object"
)

func PutCommand(a *cli.App) *cobra.Command {
	var allowEmpty bool
	c := &cobra.Command{
		Use: "put FILE...|-", Short: "store objects and print their CIDs", Args: cli.Between(1, snapshot.MaxObjects),
		Long: "Stores a file, or standard input, and prints the content ID (CID) of its plaintext (v1, raw,\n" +
			"BLAKE3). The CID is stored encrypted, so no node learns it. Several files go into one snapshot,\n" +
			"which is much faster than storing them one by one; each output line is then a CID, two spaces\n" +
			"and the file name.",
		Example: "  holdfast put contract.pdf\n  holdfast put invoices/*.pdf > cids.txt\n  tar c dir | holdfast put -",
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) > 1 {
				return putAll(c.Context(), a, args)
			}
			r, name, err := openObject(a, args[0])
			if err != nil {
				return err
			}
			defer r.Close()
			return put(c.Context(), a, backuprun.Backup{Name: name, Stream: r, Object: true, AllowEmpty: allowEmpty || args[0] != "-"}, args)
		},
	}
	a.LineFlags(c)
	c.Flags().BoolVar(&allowEmpty, "allow-empty", false, "accept empty standard input; an empty FILE is always accepted")
	return c
}

func openObject(a *cli.App, arg string) (io.ReadCloser, string, error) {
	if arg == "-" {
		if isPipe(a.In) {
			a.ShareTerminal()
		}
		return io.NopCloser(a.In), "stdin", nil
	}
	info, err := os.Stat(arg) // before it is opened: a pipe without a writer would hold us up
	if err == nil && info.IsDir() {
		return nil, "", exit.Usagef("%s is a folder; use holdfast backup", arg)
	}
	if err == nil && !info.Mode().IsRegular() {
		return nil, "", exit.Usagef("%s is not a regular file; use holdfast put - < %s", arg, arg)
	}
	f, err := os.Open(arg)
	if err != nil {
		return nil, "", exit.WithHint(err, exit.Failed, "name a file that can be read")
	}
	return f, filepath.Base(arg), nil
}

// putAll stores several files as objects of one snapshot. All are looked at before the first
// is stored.
func putAll(ctx context.Context, a *cli.App, args []string) error {
	var b backuprun.Backup
	taken := map[string]bool{}
	for _, arg := range args {
		if arg == "-" {
			return exit.Usagef("standard input (-) cannot be stored together with files")
		}
		r, name, err := openObject(a, arg)
		if err != nil {
			return err
		}
		r.Close()
		for i := 2; taken[name]; i++ {
			name = fmt.Sprintf("%d-%s", i, filepath.Base(arg))
		}
		taken[name] = true
		b.Objects = append(b.Objects, archiver.NamedStream{Name: name, Open: func() (io.ReadCloser, error) {
			r, _, err := openObject(a, arg)
			return r, err
		}})
	}
	return put(ctx, a, b, args)
}

// put stores what b says, and prints the CID of each of the files that were named.
func put(ctx context.Context, a *cli.App, b backuprun.Backup, args []string) error {
	s, err := a.OpenToAdd(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	start := time.Now()
	if _, err := s.Begin(ctx); err != nil {
		return announce.TellNewsDespite(ctx, a, s, "", err)
	}
	count, files := &object.Counters{}, &snapshot.Counters{}
	bars := progress.Start(ctx, a, []progress.Stage{
		{Name: "read", Done: files.Bytes.Load, Total: func() int64 { return 0 }},
		{Name: "place", Done: count.Placed.Load, Total: count.Coded.Load},
	}, nil)
	b.Program, b.Count, b.Archive = "holdfast "+cli.Version(), count, archiver.Options{Counters: files}
	bars.Over(s)
	kept := WatchCheckpoints(a, &b, bars)
	result, err := backuprun.Run(ctx, s, b)
	bars.Close()
	if err != nil {
		return announce.TellNewsDespite(ctx, a, s, "", kept.Explain(err))
	}
	cid := result.Snapshot.Object
	for i, object := range result.Snapshot.Objects {
		a.Reportf(objectMessage{CID: object, SnapshotID: result.ID(), Path: cli.PathOf(args[i])}, "%s  %s\n", object, prose.OneLine(args[i]))
	}
	a.Report(putMessage{
		CID: cid, SnapshotID: result.ID(), Bytes: result.Snapshot.Stats.Bytes, Seconds: time.Since(start).Seconds(),
		Durability: result.Durability, Law: prose.ListOf(result.Law), Complete: result.Complete(),
	}, func() {
		if len(result.Snapshot.Objects) == 0 {
			a.Printf("%s\n", cid)
		}
	})
	announce.TellNews(ctx, a, s)
	a.SayLaw(result.Law)
	return a.Written(backupEnd(a, backup.Request{Backup: b}, backup.Result{Result: result}), remedy.Stepf("everything is stored; %v has the CIDs",
		remedy.Command{"snapshots", "--objects", "--json"}))
}

func GetCommand(a *cli.App) *cobra.Command {
	var output string
	var overwrite bool
	c := &cobra.Command{
		Use: "get CID", Short: "write one object to standard output, or into a file", Args: cli.Exactly(1),
		Example: "  holdfast get bafkr4i... > contract.pdf\n  holdfast get bafkr4i... --output contract.pdf",
		RunE: func(c *cobra.Command, args []string) error {
			cid, err := ident.ParseCID(args[0])
			if err != nil {
				return exit.UsageError(err)
			}
			if output == "" && a.JSON {
				return exit.Usagef("--json needs --output FILE: the object cannot share standard output with JSON lines")
			}
			if output == "" && cli.Terminal(a.Out) {
				return exit.Usagef("standard output is a terminal; use --output FILE, or redirect it to a file or a pipe")
			}
			return get(c.Context(), a, cid, outfile.File{App: a, Path: output, Overwrite: overwrite})
		},
	}
	a.LineFlags(c)
	c.Flags().StringVarP(&output, "output", "o", "", outfile.Help+" (default: standard output)")
	outfile.AddOverwrite(c, &overwrite)
	return c
}

func get(ctx context.Context, a *cli.App, cid ident.CID, file outfile.File) error {
	output := file.Path
	if info, err := os.Lstat(output); err == nil && info.IsDir() {
		return exit.WithHint(fmt.Errorf("%s is a folder", output), exit.Failed, "give --output the name of a file")
	}
	s, _, err := a.SyncedToRead(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	count := &object.Counters{}
	v, err := s.Catalog.ReadObject(ctx, cid, count)
	if err != nil {
		return err
	}
	defer v.Close()
	size, err := v.ObjectSize(ctx, cid)
	if err != nil {
		return err
	}
	bars := progress.Start(ctx, a, []progress.Stage{{Name: "fetch", Done: count.Restored.Load, Total: func() int64 { return size }}}, nil)
	bars.Over(s)
	defer bars.Close()
	if output == "" {
		w := bufio.NewWriterSize(a.Out, 256<<10)
		if err := v.WriteObject(ctx, cid, w); err != nil {
			return err
		}
		return w.Flush()
	}
	if err := file.Write(size, func(w io.Writer) error { return v.WriteObject(ctx, cid, w) }); err != nil {
		return err
	}
	a.Record(getMessage{CID: cid, Output: output, Bytes: size})
	return nil
}

// objectMessage is printed by put for each of several files.
type objectMessage struct {
	CID        ident.CID `json:"cid"` // of the object
	SnapshotID string    `json:"snapshot_id"`
	cli.Path
}

func (objectMessage) MessageType() string { return "object" }

// putMessage is printed by put at its end.
type putMessage struct {
	CID        ident.CID            `json:"cid"` // of the first object
	SnapshotID string               `json:"snapshot_id"`
	Bytes      int64                `json:"total_bytes_processed"` // the size of the objects
	Seconds    float64              `json:"total_duration"`        // in seconds
	Durability backuprun.Durability `json:"durability"`            // how the segments are spread
	Law        []string             `json:"law"`                   // who holds more shards than may be lost together
	Complete   bool                 `json:"complete"`              // every shard is placed, and every member has the certificate
}

func (putMessage) MessageType() string { return "summary" }

// getMessage is printed by get --output at its end.
type getMessage struct {
	CID    ident.CID `json:"cid"`            // of the object
	Output string    `json:"output"`         // the file that was written
	Bytes  int64     `json:"bytes_restored"` // its size
}

func (getMessage) MessageType() string { return "summary" }
