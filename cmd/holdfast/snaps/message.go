package snaps

import (
	"cmp"
	"encoding/hex"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
)

// Message is printed by snapshots for each snapshot. Other messages about a snapshot have its fields too.
type Message struct {
	ID      string   `json:"id"` // of the snapshot
	ShortID string   `json:"short_id"`
	Time    cli.Time `json:"time,omitzero"`    // the time that the snapshot stands for
	Device  string   `json:"device"`           // the name of the device that made it
	Lane    string   `json:"lane"`             // the device's key
	Height  int64    `json:"height"`           // the snapshot's place among the entries of its lane
	Closed  string   `json:"closed,omitempty"` // why this machine cannot open the snapshot
	*Opened
}

// MessageType implements cli.Message.
func (Message) MessageType() string { return "snapshot" }

// Element is a snapshot inside of one of restic's documents, where it has its message_type but no v.
type Element struct {
	Type string `json:"message_type"` // always snapshot
	Message
}

// ElementOf describes a snapshot for a document.
func ElementOf(s catalog.Snapshot) Element { return Element{Message{}.MessageType(), MessageOf(s)} }

// Opened has the fields of a snapshot that this machine can open.
type Opened struct {
	Hostname       string   `json:"hostname"`
	Username       string   `json:"username"`               // of the user who made the backup
	Paths          []string `json:"paths"`                  // that were backed up
	PathsBase64    []string `json:"paths_b64,omitempty"`    // if a path is not UTF-8
	Emptied        []string `json:"emptied"`                // sources that had files before and have none now
	EmptiedBase64  []string `json:"emptied_b64,omitempty"`  // the same in base64, if one is not UTF-8
	Excludes       []string `json:"excludes,omitempty"`     // the patterns that the backup left out
	ExcludesBase64 []string `json:"excludes_b64,omitempty"` // the same in base64, if one is not UTF-8
	Tags           []string `json:"tags"`
	Started        cli.Time `json:"started,omitzero"`   // when the backup began
	Partial        bool     `json:"partial"`            // the snapshot is a checkpoint of an unfinished backup
	Unread         int64    `json:"unread"`             // entries that could not be read completely
	ProgramVersion string   `json:"program_version"`    // of the program that made it
	TotalFiles     int64    `json:"total_files"`        // in the snapshot
	TotalBytes     int64    `json:"total_bytes"`        // their size
	DataAdded      int64    `json:"data_added"`         // bytes that were not stored before
	Tree           string   `json:"tree"`               // the ID of its top folder, in hexadecimal
	Parent         string   `json:"parent,omitempty"`   // the previous snapshot of the same source
	Original       string   `json:"original,omitempty"` // the snapshot that this one was first made of
	Object         string   `json:"object,omitempty"`   // the CID of what put has stored
	Objects        []string `json:"objects,omitempty"`  // the CIDs, if put has stored several objects
	Carried        *Carried `json:"carried,omitempty"`  // if it was made of another snapshot
	Summary        Summary  `json:"summary"`            // what it records of its backup
	Flaws          []Flaw   `json:"flaws,omitempty"`    // what is known against it; only listings know of losses
}

// Flaw is one thing that is known against a snapshot.
type Flaw struct {
	Kind catalog.FlawKind `json:"kind"` // loss, missing_disk or torn_database
	cli.Path
	Ended bool `json:"ended,omitempty"` // the loss has ended, so it changes no exit code
}

// Carried says where a copied, imported, rewritten or compacted snapshot comes from.
type Carried struct {
	Why       snapshot.Reason `json:"why"`                // how it was made
	From      string          `json:"from"`               // the ID of the snapshot that it was made of
	Original  string          `json:"original"`           // the ID of the first snapshot in that chain
	Certified cli.Time        `json:"certified,omitzero"` // when the members recorded this one
}

// Summary is what a snapshot records of its backup, under restic's names.
type Summary struct {
	BackupStart         cli.Time `json:"backup_start,omitzero"` // when the backup began
	BackupEnd           cli.Time `json:"backup_end,omitzero"`   // when it ended
	DataAdded           int64    `json:"data_added"`            // bytes that were not stored before
	DataAddedPacked     int64    `json:"data_added_packed"`     // the same after compression
	TotalFilesProcessed int64    `json:"total_files_processed"` // files in the sources, changed or not
	TotalBytesProcessed int64    `json:"total_bytes_processed"` // their size
	*Changes
}

// Changes counts what differs from the previous snapshot, under restic's names.
type Changes struct {
	FilesNew        int64 `json:"files_new"`        // that the previous snapshot lacks
	FilesChanged    int64 `json:"files_changed"`    // that differ from the previous snapshot
	FilesUnmodified int64 `json:"files_unmodified"` // that are as in the previous snapshot
	DirsNew         int64 `json:"dirs_new"`         // folders that the previous snapshot lacks
	DirsChanged     int64 `json:"dirs_changed"`     // folders that differ from it
	DirsUnmodified  int64 `json:"dirs_unmodified"`  // folders that are as in it
}

// ChangesOf returns nil if the changes are not known.
func ChangesOf(c *snapshot.Changes) *Changes {
	if c == nil {
		return nil
	}
	return &Changes{
		FilesNew: c.Files.New, FilesChanged: c.Files.Modified, FilesUnmodified: c.Files.Unchanged,
		DirsNew: c.Dirs.New, DirsChanged: c.Dirs.Modified, DirsUnmodified: c.Dirs.Unchanged,
	}
}

// MessageOf describes a snapshot.
func MessageOf(s catalog.Snapshot) Message {
	m := Message{
		ID: s.ID(), ShortID: s.ID()[:8], Time: cli.Time(s.When()), Device: s.Device,
		Lane: s.Link.Entry.Lane.String(), Height: s.Link.Entry.Height,
	}
	if s.Closed != nil {
		m.Closed = prose.OneLine(s.Closed.Error())
	}
	if s.Open {
		m.Opened = opened(s)
	}
	return m
}

func opened(s catalog.Snapshot) *Opened {
	info, stats := s.Info, s.Info.Stats
	o := &Opened{
		Hostname: info.Host, Username: info.User, Tags: info.Tags, Started: cli.Time(info.Started()), Partial: info.Partial,
		Unread: stats.Unread, ProgramVersion: info.Program, TotalFiles: stats.Files, TotalBytes: stats.Bytes, DataAdded: stats.Added,
		Tree: hex.EncodeToString(info.Root[:]),
		Summary: Summary{
			BackupStart: cli.Time(info.Started()), BackupEnd: cli.Time(info.End.Time()), DataAdded: stats.Added, DataAddedPacked: stats.Stored,
			TotalFilesProcessed: stats.Files, TotalBytesProcessed: stats.Bytes, Changes: ChangesOf(info.Changes),
		},
	}
	o.Paths, o.PathsBase64 = cli.PathsOf(info.Paths)
	o.Emptied, o.EmptiedBase64 = cli.PathsOf(info.Emptied)
	for _, f := range s.Flaws("/", restorer.Options{}) {
		o.Flaws = append(o.Flaws, Flaw{f.Kind, cli.PathOf(cmp.Or(f.Path, "/")), f.Loss.Ended})
	}
	if info.Omitted != nil {
		o.Excludes, o.ExcludesBase64 = cli.PathsOf(info.Omitted.Exclude)
	}
	if s.Previous.Defined() { // Info.Parent is the lane's previous entry, of any source
		o.Parent = s.Previous.Hex()
	}
	if s.Original() != s.ID() {
		o.Original = s.Original()
	}
	if c := info.Carried; c != nil {
		o.Carried = &Carried{Why: c.Why, From: c.From, Original: s.Original(), Certified: cli.Time(s.Link.Time)}
	}
	if info.Object.Defined() {
		o.Object = info.Object.String()
		for _, id := range info.Objects {
			o.Objects = append(o.Objects, id.String())
		}
	}
	return o
}
