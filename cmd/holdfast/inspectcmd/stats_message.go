package inspectcmd

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/vault/view/past"
)

// statsMessage is printed by stats.
type statsMessage struct {
	Mode      string `json:"mode"`             // the value of --mode
	Snapshots int    `json:"snapshots_count"`  // that were counted
	Complete  bool   `json:"complete"`         // everything could be read
	Size      int64  `json:"total_size"`       // in bytes, as the mode counts them
	Files     int64  `json:"total_file_count"` // files, as the mode counts them
	Chunks    int64  `json:"total_blob_count"` // distinct chunks
	*storedSizes
	Each   []snapshotSize `json:"snapshots,omitzero"` // only in the mode overview
	Growth []folderGrowth `json:"growth,omitzero"`    // only in the mode overview
	vaultSizes
}

func (statsMessage) MessageType() string { return "statistics" }

// storedSizes has the fields of the modes overview and raw-data.
type storedSizes struct {
	Stored       int64 `json:"stored_size"`             // bytes after deduplication and compression
	Coded        int64 `json:"size_with_redundancy"`    // bytes on all nodes
	Uncompressed int64 `json:"total_uncompressed_size"` // bytes after deduplication, before compression
	*compression
}

// compression is absent if nothing is stored.
type compression struct {
	Ratio    float64 `json:"compression_ratio"`        // the size before compression, divided by that after it
	Saving   float64 `json:"compression_space_saving"` // in per cent
	Progress int     `json:"compression_progress"`     // always 100
}

type snapshotSize struct {
	ID         string   `json:"id"`                         // of the snapshot
	Time       cli.Time `json:"time,omitzero"`              // of the snapshot
	Size       int64    `json:"total_size"`                 // the bytes of its files
	Files      int64    `json:"total_file_count"`           // its files
	Alone      int64    `json:"alone_size"`                 // stored bytes that no other snapshot uses
	AloneCoded int64    `json:"alone_size_with_redundancy"` // the same on all nodes
}

type folderGrowth struct {
	cli.Path
	Source string `json:"source_snapshot"` // the ID of the earlier snapshot
	Target string `json:"target_snapshot"` // the ID of the later one
	Before int64  `json:"size_before"`     // the folder's bytes in the earlier one
	After  int64  `json:"size_after"`      // its bytes in the later one
}

func (m *statsMessage) setStored(u past.Usage) {
	m.Chunks, m.storedSizes = u.DataChunks+u.TreeChunks, &storedSizes{Stored: u.Stored, Coded: u.Coded, Uncompressed: u.Plain}
	if u.Stored > 0 && u.Plain > 0 {
		ratio := float64(u.Plain) / float64(u.Stored)
		m.compression = &compression{Ratio: ratio, Saving: 100 - 100/ratio, Progress: 100}
	}
}

func (o sizeOverview) message(complete bool) statsMessage {
	m := statsMessage{
		Mode: "overview", Snapshots: len(o.snaps), Complete: complete, Size: o.total.Bytes, Files: o.total.Entries(),
		Each: []snapshotSize{}, Growth: []folderGrowth{}, vaultSizes: o.vault,
	}
	m.setStored(o.stored)
	for i, s := range o.snaps {
		m.Each = append(m.Each, snapshotSize{
			ID: s.ID(), Time: cli.Time(s.When()), Size: o.each[i].Bytes, Files: o.each[i].Entries(), Alone: o.alone[i].Stored, AloneCoded: o.alone[i].Coded,
		})
	}
	for _, g := range o.growth {
		m.Growth = append(m.Growth, folderGrowth{Path: cli.PathOf(g.Path), Source: g.From.ID(), Target: g.To.ID(), Before: g.Before, After: g.After})
	}
	return m
}
