package backuprun

import (
	"context"
	"os"
	"os/user"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/replica/history"
)

// subject is what one run backs up. It names the source, and finds that source's earlier snapshots.
type subject struct {
	subjectSession
	job    Backup
	common snapshot.Snapshot // what all snapshots of this run share
	given  []string          // the paths to read
	sums   contentSums       // of its files
}

// subjectSession is what the subject uses of a Session.
type subjectSession interface {
	Vault() ident.CID
	Device() ident.PublicKey
	CheckRead() error
	IsForeign(entry ident.CID) bool
	history() *history.History
	catalog() *catalog.Catalog
	isForgotten(entry ident.CID) bool
	isPartial(ctx context.Context, l history.Link) (bool, error)
	sourceID(job Backup, common snapshot.Snapshot, given []string) [16]byte
	idUnder(host string, paths ...string) [16]byte
}

func (s session) newSubject(b Backup) (*subject, error) {
	common, given, err := s.describe(b)
	if err != nil {
		return nil, err
	}
	return &subject{subjectSession: s, job: b, common: common, given: given}, nil
}

// describe says what all snapshots of one run have in common.
// Given are the paths that are to be read.
func (s session) describe(b Backup) (snap snapshot.Snapshot, given []string, err error) {
	if b.Carry != nil {
		snap, err = s.describeCarried(b)
		return snap, nil, err
	}
	snap = snapshot.Snapshot{
		Vault: s.Vault(), Lane: s.Device(), Host: b.Host, Tags: typed.Names(strings.Join(b.Tags, ",")), Program: b.Program,
		Time: snapshot.TimeOf(s.Replica.Options.Now()), Retag: b.retag,
	}
	if snap.Host == "" {
		snap.Host, _ = os.Hostname()
		snap.OwnName = true
	}
	if u, err := user.Current(); err == nil {
		snap.User = u.Username
	}
	if b.Stream != nil {
		snap.Paths = [][]byte{[]byte("/" + b.Name)}
		return snap, nil, nil
	}
	if len(b.Objects) > 0 {
		for _, o := range b.Objects {
			snap.Paths = append(snap.Paths, []byte("/"+o.Name))
		}
		return snap, nil, nil
	}
	given, err = snapshot.AbsolutePaths(b.Paths)
	named, within := snapshot.Named(given)
	for _, p := range named {
		snap.Paths = append(snap.Paths, []byte(p))
	}
	snap.Within = within
	return snap, given, err
}

// source names what is backed up. A list that is too long to be named is another source than its
// folders, and than any other list in these: neither has all that the other one may have.
func (s *subject) source() [16]byte { return s.sourceID(s.job, s.common, s.given) }

func (s session) sourceID(job Backup, common snapshot.Snapshot, given []string) [16]byte {
	if job.retag != nil {
		return history.TagSource()
	}
	if history.IsObjectSource(job.source) {
		return job.source
	}
	if k := job.Carry; k != nil && (k.KeepSource || common.Within) {
		return k.List
	}
	paths := catalog.Texts(common.Paths)
	if common.Within {
		paths = given
	}
	return snapshot.SourceID(s.Replica.Profile.Keys, common.Host, paths)
}
