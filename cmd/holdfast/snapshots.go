package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/replica"
)

// filterFlags are --device, --host, --path and --tag.
func filterFlags(c *cobra.Command, f *catalog.Filter) {
	c.Flags().StringSliceVar(&f.Devices, "device", nil, "only snapshots of this device, by its name or key")
	c.Flags().StringSliceVarP(&f.Hosts, "host", "H", nil, "only snapshots of this host")
	c.Flags().StringArrayVar(&f.Paths, "path", nil, "only snapshots of this path")
	c.Flags().StringArrayVar(&f.Tags, "tag", nil, "only snapshots with this tag; a,b means both tags")
}

func snapshotsCommand(a *app) *cobra.Command {
	var f catalog.Filter
	var list snapshotList
	c := &cobra.Command{
		Use: "snapshots [SNAP...]", Short: "list the snapshots in the vault", GroupID: groupMerchant,
		Long: "Lists the snapshots, oldest first. \"partial\" marks a backup's checkpoint, which holds the\n" +
			"files finished up to that point. \"closed\" marks a snapshot that this machine cannot open, with\n" +
			"the reason. A closed snapshot does not affect the others, and holdfast forget can delete it.",
		Example: "  holdfast snapshots\n  holdfast snapshots --host web-01 --tag nightly",
		RunE: func(c *cobra.Command, args []string) error {
			if err := list.read(); err != nil {
				return err
			}
			s, st, err := a.syncedOrNews(c.Context(), "")
			if err != nil {
				return err
			}
			defer s.Close()
			all, err := a.listedSnapshots(c.Context(), s.Catalog, args, f)
			if err != nil {
				return a.tellNewsDespite(c.Context(), s, "", err)
			}
			all = list.newest(all)
			a.printSnapshotList(all, list)
			tellUnmatchedFilter(c.Context(), s, f, a.say)
			a.say("%s; %s", plural(len(all), "snapshot"), newestFound(st))
			a.tellNews(c.Context(), s)
			return a.written(nil, "free disk space and run the same command again")
		},
	}
	filterFlags(c, &f)
	list.add(c.Flags())
	c.Flags().BoolVar(&f.Objects, "objects", false, "also list objects stored with holdfast put")
	return c
}

// tellUnmatchedFilter names the hosts, paths and tags of a filter that no snapshot has.
func tellUnmatchedFilter(ctx context.Context, s *vault.Session, f catalog.Filter, tell func(string, ...any)) {
	if none := s.Catalog.Unmatched(ctx, f); len(none) > 0 {
		tell("no snapshot has %s", strings.Join(none, " or "))
	}
}

func (a *app) printSnapshot(s catalog.Snapshot) {
	if a.json {
		a.emit(snapshotJSON(s))
		return
	}
	if errors.Is(s.Closed, replica.ErrNoRight) {
		a.printf("%s  %s  %-12s  (this device can add backups but not read them)\n", s.ID()[:8], s.When().Format(time.DateTime), s.Device)
		return
	}
	if !s.Open {
		a.printf("%s\n", closedLine(s))
		return
	}
	tags := ""
	if len(s.Info.Tags) > 0 {
		tags = "  [" + strings.Join(s.Info.Tags, ",") + "]"
	}
	mark := ""
	if s.Info.Partial {
		mark = "  partial"
	}
	if len(s.Info.Emptied) > 0 {
		mark = "  emptied"
	}
	if c := s.Info.Carried; c != nil {
		mark += fmt.Sprintf("  %.12s of %.8s", c.Why, c.From)
	}
	device := ""
	if s.Device != s.Info.Host { // a device can give its snapshots any host
		device = "  device " + s.Device
	}
	a.printf("%s  %s  %-12s  %9s  %s%s%s%s\n", s.ID()[:8], s.When().Format(time.DateTime), s.Info.Host, formatSize(s.Info.Stats.Bytes), strings.Join(s.Names(), " "), device, tags, mark)
}

// closedLine says whose a snapshot is that this machine cannot open, and why not.
func closedLine(s catalog.Snapshot) string {
	at := "time unknown"
	if !s.When().IsZero() {
		at = s.When().Format(time.DateTime)
	}
	return fmt.Sprintf("%s  %-19s  closed, of device %s: %s", s.ID()[:8], at, s.Device, cut(oneLine(s.Closed.Error()), 160))
}

func pathTexts(paths [][]byte) []string {
	var out []string
	for _, p := range paths {
		out = append(out, string(p))
	}
	return out
}

func snapshotJSON(s catalog.Snapshot) map[string]any {
	fields := map[string]any{
		"message_type": "snapshot", "id": s.ID(), "short_id": s.ID()[:8], "time": s.When(), "device": s.Device,
		"lane": s.Link.Entry.Lane.String(), "height": s.Link.Entry.Height,
	}
	if s.Closed != nil {
		fields["closed"] = oneLine(s.Closed.Error())
	}
	if s.Open {
		fields["hostname"], fields["username"] = s.Info.Host, s.Info.User
		pathsField(fields, "paths", s.Info.Paths)
		pathsField(fields, "emptied", s.Info.Emptied)
		fields["unread"] = s.Info.Stats.Unread
		fields["tags"] = s.Info.Tags
		fields["started"], fields["partial"], fields["program_version"] = s.Info.Started(), s.Info.Partial, s.Info.Program
		fields["total_files"], fields["total_bytes"], fields["data_added"] = s.Info.Stats.Files, s.Info.Stats.Bytes, s.Info.Stats.Added
		resticSnapshotFields(fields, s)
		if c := s.Info.Carried; c != nil {
			fields["carried"] = map[string]any{"why": c.Why, "from": c.From, "original": s.Original(), "certified": s.Link.Time}
		}
		if s.Info.Object.Defined() {
			fields["object"] = s.Info.Object.String()
			if len(s.Info.Objects) > 0 {
				fields["objects"] = cidTexts(s.Info.Objects)
			}
		}
	}
	return fields
}
