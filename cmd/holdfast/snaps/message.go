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
	ID      string   `json:"id"`
	ShortID string   `json:"short_id"`
	Time    cli.Time `json:"time,omitzero"` // the time that the snapshot stands for
	Device  string   `json:"device"`
	Lane    string   `json:"lane"`             // the device's key
	Height  int64    `json:"height"`           // the snapshot's place among the entries of its lane
	Closed  string   `json:"closed,omitempty"` // why this machine cannot open the snapshot
	*Opened
}

// MessageType implements cli.Message.
func (Message) MessageType() string { return "snapshot" }

// Element is a snapshot inside of one of restic's documents, where it has its message_type but no v.
type Element struct {
	Type string `json:"message_type"`
	Message
}

// ElementOf describes a snapshot for a document.
func ElementOf(s catalog.Snapshot) Element { return Element{Message{}.MessageType(), MessageOf(s)} }

// Opened has the fields of a snapshot that this machine can open.
type Opened struct {
	Hostname       string   `json:"hostname"`
	Username       string   `json:"username"`
	Paths          []string `json:"paths"`
	PathsBase64    []string `json:"paths_b64,omitempty"` // if a path is not UTF-8
	Emptied        []string `json:"emptied"`             // sources that had files before and have none now
	EmptiedBase64  []string `json:"emptied_b64,omitempty"`
	Excludes       []string `json:"excludes,omitempty"`
	ExcludesBase64 []string `json:"excludes_b64,omitempty"`
	Tags           []string `json:"tags"`
	Started        cli.Time `json:"started,omitzero"`
	Partial        bool     `json:"partial"` // the snapshot is a checkpoint of an unfinished backup
	Unread         int64    `json:"unread"`  // entries that could not be read completely
	ProgramVersion string   `json:"program_version"`
	TotalFiles     int64    `json:"total_files"`
	TotalBytes     int64    `json:"total_bytes"`
	DataAdded      int64    `json:"data_added"`
	Tree           string   `json:"tree"`
	Parent         string   `json:"parent,omitempty"`   // the previous snapshot of the same source
	Original       string   `json:"original,omitempty"` // the snapshot that this one was first made of
	Object         string   `json:"object,omitempty"`   // the CID of what put has stored
	Objects        []string `json:"objects,omitempty"`
	Carried        *Carried `json:"carried,omitempty"`
	Summary        Summary  `json:"summary"`
	Flaws          []Flaw   `json:"flaws,omitempty"` // what is known against it; only listings know of losses
}

// Flaw is one thing that is known against a snapshot.
type Flaw struct {
	Kind catalog.FlawKind `json:"kind"` // loss, missing_disk or torn_database
	cli.Path
}

// Carried says where a copied, imported, rewritten or compacted snapshot comes from.
type Carried struct {
	Why       snapshot.Reason `json:"why"`
	From      string          `json:"from"`
	Original  string          `json:"original"`
	Certified cli.Time        `json:"certified,omitzero"`
}

// Summary is what a snapshot records of its backup, under restic's names.
type Summary struct {
	BackupStart         cli.Time `json:"backup_start,omitzero"`
	BackupEnd           cli.Time `json:"backup_end,omitzero"`
	DataAdded           int64    `json:"data_added"`
	DataAddedPacked     int64    `json:"data_added_packed"`
	TotalFilesProcessed int64    `json:"total_files_processed"`
	TotalBytesProcessed int64    `json:"total_bytes_processed"`
	*Changes
}

// Changes counts what differs from the previous snapshot, under restic's names.
type Changes struct {
	FilesNew        int64 `json:"files_new"`
	FilesChanged    int64 `json:"files_changed"`
	FilesUnmodified int64 `json:"files_unmodified"`
	DirsNew         int64 `json:"dirs_new"`
	DirsChanged     int64 `json:"dirs_changed"`
	DirsUnmodified  int64 `json:"dirs_unmodified"`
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
		o.Flaws = append(o.Flaws, Flaw{f.Kind, cli.PathOf(cmp.Or(f.Path, "/"))})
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
