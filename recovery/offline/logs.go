package offline

import (
	"context"
	"slices"

	"holdfast/bucket/journal"
	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/recovery/disks"
	"holdfast/vault/object"
)

// openLogs is what the disks have of the logs that follow a commit: files, copies, and the starts of shards.
type openLogs struct {
	v      *Vault
	reader *object.Reader
	disks.Logs
	files map[logID][]disks.LogFile
	loose map[logID][]ident.CID // without a lane, which only a signature shows
}

type logID struct {
	lane          ident.PublicKey
	epoch, number uint64
}

func (v *Vault) findLogs(ctx context.Context, reader *object.Reader) *openLogs {
	l := &openLogs{v, reader, v.cfg.Disks.Logs(ctx, v.ID), map[logID][]disks.LogFile{}, map[logID][]ident.CID{}}
	l.Files = slices.DeleteFunc(l.Files, func(f disks.LogFile) bool { return f.IsStatement() })
	for _, f := range l.Files {
		id := logID{f.Lane, f.Epoch, f.Number}
		l.files[id] = append(l.files[id], f)
	}
	for segment, id := range v.looseLogs {
		l.loose[id] = append(l.loose[id], segment)
	}
	return l
}

// source is a tablestore.OpenLogs.
func (l *openLogs) source(lane ident.PublicKey, epoch uint64) journal.Source {
	return journal.SourceFunc(func(number uint64) (rows []journal.Row) {
		segments := slices.Clone(l.loose[logID{epoch: epoch, number: number}])
		for _, f := range l.files[logID{lane, epoch, number}] {
			if f.Path != "" {
				rows = append(rows, l.v.cfg.Disks.Row(f))
			} else if !slices.Contains(segments, f.Segment) {
				segments = append(segments, f.Segment)
			}
		}
		for _, segment := range segments {
			rows = append(rows, l.shardRows(segment)...)
		}
		return rows
	})
}

// shardRows returns those rows of a closed log that have a file, without their suffix.
func (l *openLogs) shardRows(segment ident.CID) (rows []journal.Row) {
	at, err := l.v.content.Locate(segment)
	if err != nil {
		return nil
	}
	size := at.Descriptor.RowSize() - int64(journal.SuffixSize)
	for i, node := range at.Nodes {
		if node.IsZero() {
			continue
		}
		rows = append(rows, journal.Row{Index: i, Size: size, Read: func(ctx context.Context, offset, size int64) ([]byte, error) {
			p := make([]byte, size)
			return p, l.reader.ReadRow(ctx, segment, i, offset, p)
		}})
	}
	return rows
}

// goingOn returns the rows that have bytes behind the last record that was read.
func (l *openLogs) goingOn(lane ident.PublicKey, tip tablestore.Tip) map[int]bool {
	goesOn := map[int]bool{}
	behind := func(id logID, size int64) bool {
		return id.epoch == tip.Epoch && (id.number > tip.At.Log && size > 0 || id.number == tip.At.Log && size > int64(tip.At.Offset))
	}
	for _, f := range l.Files {
		if f.Lane == lane && behind(logID{lane, f.Epoch, f.Number}, f.Size) {
			goesOn[f.Row] = true
		}
	}
	for segment, id := range l.v.looseLogs {
		for _, row := range l.shardRows(segment) {
			if behind(id, row.Size) {
				goesOn[row.Index] = true
			}
		}
	}
	return goesOn
}

// mayBeAcknowledged reports that of a record which would follow the last one that was read.
//
// SPEC: No acknowledged record follows if, for each list of seats, the rows that go on and the rows of the seats whose
// disks are absent are not enough.
func (l *openLogs) mayBeAcknowledged(goesOn map[int]bool, tip tablestore.Tip) bool {
	return slices.ContainsFunc(tip.Seatings, func(s journal.Seating) bool {
		return s.Enough(func(row int) bool { return goesOn[row] || !l.Listed[s.Seats[row].Node] })
	})
}

// hasLaterEpoch reports whether logs go on in an epoch that none of some commits has begun. An epoch is no higher than
// the height of the commit that begins it.
func (l *openLogs) hasLaterEpoch(lane ident.PublicKey, tip tablestore.Tip, used []Snapshot) bool {
	begun := map[ident.PublicKey]uint64{lane: tip.Epoch}
	for _, s := range used {
		if other := s.Link.Entry.Lane; other != lane {
			begun[other] = max(begun[other], uint64(s.Height))
		}
	}
	return slices.ContainsFunc(l.Files, func(f disks.LogFile) bool { return f.Number >= tip.At.Log && f.Epoch > begun[f.Lane] })
}
