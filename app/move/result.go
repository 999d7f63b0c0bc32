package move

import (
	"slices"

	"holdfast/gateway/bucketcopy"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault/datakind"
)

// Item is something that cannot be carried.
type Item struct {
	Kind datakind.Kind
	Name string
	Err  error
}

// Result is what the new vault has after a pass.
type Result struct {
	Kinds    datakind.Report `json:"kinds"`           // what is carried of each kind of data
	Lost     int64           `json:"lost"`            // items that cannot be carried
	Doubts   []string        `json:"doubts"`          // why the old vault may have data that is not carried
	Sent     int64           `json:"bytes_carried"`   // in this run, before redundancy
	ReadBack int64           `json:"bytes_read_back"` // in this run
	Thin     bool            `json:"thin"`            // a copy lacks a safe margin
	Behind   Behind          `json:"stayed_behind"`   // what the new vault does not get
}

// Behind is what the new vault does not get.
type Behind struct {
	Past        bool     `json:"bucket_past"`          // earlier states of the buckets, for rewinds
	Deleted     int      `json:"deleted_snapshots"`    // some of which may be in the trash
	Checkpoints int      `json:"checkpoints"`          // that a later snapshot has replaced
	Devices     []Device `json:"devices"`              // that must join the new vault
	Quorum      bool     `json:"old_has_quorum"`       // without one, nothing can be deleted from the old vault
	NoRoom      int      `json:"without_room"`         // snapshots and held states that the nodes have no room for
	Buckets     bool     `json:"buckets_without_room"` // the nodes have no space for the buckets

	Seconds []Seconds `json:"seconds,omitempty"` // of databases, while they count
}

// Device is a machine that has used the old vault.
type Device struct {
	Name    string        `json:"name"`    // of the device
	Rights  ledger.Rights `json:"rights"`  // that it had
	Gateway bool          `json:"gateway"` // it has written the buckets

	Key ident.PublicKey `json:"-"`
}

// Proven reports whether the new vault is known to have everything.
func (r Result) Proven() bool { return r.Lost == 0 && len(r.Doubts) == 0 }

// newResult goes on counting the bytes of this run's earlier passes.
func (m *Move) newResult(s *source) Result {
	r := Result{Kinds: datakind.NewReport(), Doubts: s.Doubts}
	if m.last.taken {
		r.Sent, r.ReadBack = m.Result.Sent, m.Result.ReadBack
	}
	r.Behind = Behind{Past: s.Catalog.HasBuckets(), Quorum: s.Replica.Voters().Accept(), Devices: m.otherDevices(s)}
	r.Behind.Seconds = s.seconds
	for _, lane := range s.Replica.DeviceLanes() {
		for _, l := range s.Replica.History.Lanes[lane] {
			if l.IsSnapshot() && s.Replica.Releases.IsForgotten(l.CID) {
				r.Behind.Deleted++
			}
		}
	}
	m.noteSkipped(r.Kinds, s)
	return r
}

// otherDevices lists the enrolled devices that the switch does not reach.
func (m *Move) otherDevices(s *source) []Device {
	all := []Device{}
	for _, d := range s.Replica.History.Devices() {
		if g := d.Grant; !d.Revoked && g.ValidAt(s.Now) == nil && !m.isOwn(g.Device) {
			all = append(all, Device{g.Name, g.Rights, g.Device == s.writer, g.Device})
		}
	}
	return all
}

// isOwn reports whether a device of the old vault is one of this machine's profiles.
func (m *Move) isOwn(device ident.PublicKey) bool {
	return slices.ContainsFunc(m.profiles(), func(name string) bool {
		p, err := m.Home.Load(name)
		return err == nil && p.Device.Public() == device
	})
}

// noteSkipped enters what the owner has left behind.
func (m *Move) noteSkipped(kinds datakind.Report, s *source) {
	const why = "they were named to stay behind"
	if !m.BucketsAt.IsZero() {
		kinds.Leave("only the state at "+typed.FormatTime(m.BucketsAt)+" is carried, as --buckets-at has asked", datakind.BucketObjects, datakind.IPFSRoots)
	}
	for _, snap := range s.skipped {
		kinds.Leave(why, snap.Kind())
	}
	for _, name := range m.Skip {
		if s.Buckets.Used[name] {
			kinds.Leave(why, bucketcopy.Loss{Bucket: name}.Kind())
		}
	}
	if slices.ContainsFunc(s.Buckets.Locks, func(l bucketcopy.Locks) bool { return l.Left > 0 }) {
		kinds.Leave(why, datakind.LockedVersions)
	}
}
