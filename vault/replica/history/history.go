package history

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/vault/index"
	"holdfast/vault/local"
)

// Link is an entry that a quorum has certified, as this machine has verified it.
type Link struct {
	CID   ident.CID
	Entry ledger.Entry
	// Time is the median of the members' clocks. It is zero until the entry's own
	// certificate has been verified: see replica.Replica.ProveTime.
	Time time.Time
	// Late says that it came with a certificate above attempt 0, so a rival may have an earlier one.
	// It is not cached.
	Late bool
}

// History is this machine's verified view of the lanes: links in order, from height
// 1. The files behind it are a cache: what they hold was verified when it came, is
// held together by its hashes, and can be fetched again.
type History struct {
	Dir          string
	Lanes        map[ident.PublicKey][]Link
	Grants       map[ident.PublicKey]ledger.Grant
	SignedGrants map[ident.PublicKey]ident.Signed // the same, as the owner signed them
	Revoked      map[ident.PublicKey]bool         // revoked devices
	Sealed       []byte                           // this device's keys, of its newest enrolment that was read; nil once they are in the profile

	Introduced introductions
	Holders    *Holders   // of all that the bodies name, and of later placements
	NewestSet  ledger.Set // the reference set that was resolved last
	Unwritten  int        // entries that are not in the summary on disk, or not all of it

	certificates certificates       // of holders
	Partial      map[ident.CID]bool // by entry whose body was read: whether the snapshot is a checkpoint
}

const (
	MaxLink  = 1 << 20
	bodyName = "bodies"
	laneName = "lanes"
)

// New returns an empty history that is cached in dir.
func New(dir string) *History {
	return &History{
		Dir: dir, Lanes: map[ident.PublicKey][]Link{}, SignedGrants: map[ident.PublicKey]ident.Signed{},
		Grants: map[ident.PublicKey]ledger.Grant{}, Revoked: map[ident.PublicKey]bool{},
		Introduced: newIntroductions(), Holders: newHolders(), Partial: map[ident.CID]bool{},
	}
}

// Enrol records a device's newest grant.
func (h *History) Enrol(g ledger.Grant, signed ident.Signed) {
	h.Grants[g.Device], h.SignedGrants[g.Device] = g, signed
}

// Introduce notes what an entry introduced.
func (h *History) Introduce(entry ident.CID, segs []index.Segment) {
	if _, known := h.Introduced.Entries[entry]; known {
		return
	}
	if h.Introduced.put(entry, segs) == nil { // else its body is read again
		h.Unwritten++
	}
}

// Height returns the number of entries in a lane.
func (h *History) Height(lane ident.PublicKey) int64 { return int64(len(h.Lanes[lane])) }

// Heights returns the height of every lane.
func (h *History) Heights() map[ident.PublicKey]int64 {
	out := map[ident.PublicKey]int64{}
	for lane, links := range h.Lanes {
		out[lane] = int64(len(links))
	}
	return out
}

// Head returns the newest link of a lane.
func (h *History) Head(lane ident.PublicKey) (Link, bool) {
	links := h.Lanes[lane]
	if len(links) == 0 {
		return Link{}, false
	}
	return links[len(links)-1], true
}

// Heads returns the newest link of each lane.
func (h *History) Heads() map[ident.PublicKey]Link {
	out := map[ident.PublicKey]Link{}
	for lane := range h.Lanes {
		if l, ok := h.Head(lane); ok {
			out[lane] = l
		}
	}
	return out
}

// Above returns the links of a lane above a height. The caller must not change them.
func (h *History) Above(lane ident.PublicKey, height int64) []Link {
	links := h.Lanes[lane]
	return links[min(int64(len(links)), height):]
}

// CheckNext checks that an entry follows the head of its lane.
func (h *History) CheckNext(e ledger.Entry) error {
	head, _ := h.Head(e.Lane)
	if e.Height != h.Height(e.Lane)+1 || e.Prev != head.CID {
		return fmt.Errorf("%w: entry at height %d does not follow %d", poll.ErrFork, e.Height, h.Height(e.Lane))
	}
	return nil
}

// Add takes in a verified link that follows the head of its lane.
func (h *History) Add(l Link) {
	h.Lanes[l.Entry.Lane] = append(h.Lanes[l.Entry.Lane], l)
	h.Unwritten++
}

// Cut takes the entries of a lane above a height out, of the cache too.
func (h *History) Cut(lane ident.PublicKey, keep int64) {
	for _, l := range h.Above(lane, keep) {
		delete(h.Introduced.Entries, l.CID)
		linkguard.Remove(h.linkPath(lane, l.Entry.Height))
	}
	h.Lanes[lane] = h.Lanes[lane][:keep:keep]
	h.Unwritten += SummaryEvery
}

// Unenrol forgets what the owner's lane has said: it is read again.
func (h *History) Unenrol() {
	h.Grants, h.SignedGrants, h.Revoked = map[ident.PublicKey]ledger.Grant{}, map[ident.PublicKey]ident.Signed{}, map[ident.PublicKey]bool{}
}

func (h *History) laneDir(lane ident.PublicKey) string {
	return filepath.Join(h.Dir, laneName, lane.String())
}

func (h *History) linkPath(lane ident.PublicKey, height int64) string {
	return filepath.Join(h.laneDir(lane), strconv.FormatInt(height, 10))
}

// CacheLink writes a link to the cache. A failure costs a download later, no more.
func (h *History) CacheLink(e ledger.Entry, encoded []byte) {
	if linkguard.MkdirAll(h.laneDir(e.Lane), 0o700) == nil {
		local.WriteCache(h.linkPath(e.Lane, e.Height), encoded)
	}
}

// CachedLink returns the encoded link at a height, nil if it is not in the cache.
func (h *History) CachedLink(lane ident.PublicKey, height int64) []byte {
	p, err := local.ReadLimited(h.linkPath(lane, height), MaxLink)
	if err != nil {
		return nil
	}
	return p
}

// CachedLanes lists the lanes of which the cache has something.
func (h *History) CachedLanes() []ident.PublicKey {
	entries, err := os.ReadDir(filepath.Join(h.Dir, laneName))
	if err != nil {
		return nil
	}
	var out []ident.PublicKey
	for _, e := range entries {
		if k, err := ident.ParsePublicKey(e.Name()); err == nil {
			out = append(out, k)
		}
	}
	return out
}

// BodyPath is the cache file of an entry's body.
func (h *History) BodyPath(l Link) string {
	return filepath.Join(h.Dir, bodyName, l.Entry.Body.Hex())
}

// CachedBody returns an entry's body from the cache, if it is there and is the one.
func (h *History) CachedBody(l Link) ([]byte, bool) {
	p, err := local.ReadLimited(h.BodyPath(l), ledger.MaxBody)
	if err != nil || ident.SumDagCBOR(p) != l.Entry.Body {
		return nil, false
	}
	return p, true
}

// CacheBody writes a body to the cache. A failure only costs a download later.
func (h *History) CacheBody(l Link, p []byte) {
	path := h.BodyPath(l)
	if linkguard.MkdirAll(filepath.Dir(path), 0o700) == nil {
		local.WriteCache(path, p)
	}
}

// CachedPage returns the encoded links above the head of a lane, as many as a member
// would hand out.
func (h *History) CachedPage(lane ident.PublicKey) (page [][]byte) {
	for height := h.Height(lane) + 1; len(page) < ledgerrpc.MaxLinks; height++ {
		p := h.CachedLink(lane, height)
		if p == nil {
			break
		}
		page = append(page, p)
	}
	return page
}

// OpenLock returns a member's lock above the head of a lane, or none.
func (h *History) OpenLock(heads ledger.Heads, lane ident.PublicKey) ledger.Lock {
	if l := heads.Lane(lane).Lock; l.Height > h.Height(lane) {
		return l
	}
	return ledger.Lock{}
}
