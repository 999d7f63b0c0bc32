package offsite

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"holdfast/erasure"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/offsite/branch"
	"holdfast/offsite/firstupload"
	"holdfast/offsite/layout"
	"holdfast/offsite/verify"
	"holdfast/store"
	"holdfast/store/disk"
	"holdfast/vault"
	"holdfast/vault/object"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/releases"
	"holdfast/vault/segments"
)

// vaultSource reads a vault as any of its devices can. It never copies a node's folder, which holds vote keys.
type vaultSource struct {
	config Config

	session *vault.Session // nil before the first plan
	reader  *object.Reader
	entries map[ident.CID]history.Link // that were prepared
	certs   map[ident.CID][]byte       // of the releases that were prepared

	charters branch.Charters // see plan.Charters

	ledger fan.LongLock // the replica serves one goroutine at a time
}

func (v *vaultSource) close() {
	if v.reader != nil {
		v.reader.Close()
	}
	if v.session != nil {
		v.session.Close()
	}
}

// now follows the members' clocks once they have answered, so this machine's clock alone ends no wait.
func (v *vaultSource) now() time.Time {
	if v.session == nil {
		return v.config.now()
	}
	return v.session.Replica.Options.Now()
}

func (v *vaultSource) Plan(ctx context.Context) (_ *plan, err error) {
	if v.session == nil {
		if v.session, err = v.config.openVault(ctx); err != nil {
			return nil, err
		}
	}
	begun := time.Now()
	standing, err := v.session.Replica.Sync(ctx)
	if err != nil {
		return nil, err
	}
	p, err := planOf(ctx, v.session, v.now().Add(-time.Since(begun)))
	if err != nil {
		return nil, err
	}
	v.charters.Include(v.session.Replica.Chain())
	p.Chain, p.Charters = v.session.Replica.Chain(), &v.charters
	p.Signer = &firstupload.Signer{
		Vault: v.session.Replica.Vault(), Owner: p.Chain.First().Owner, Device: v.session.Replica.Profile.Device, Grant: v.session.Replica.Profile.Grant,
	}
	if p.Answered, err = v.config.Book().Answered(); err != nil { // the owner is then asked again
		v.session.Replica.Warn("%v", err)
	}
	return p, standing.Enough()
}

func (v *vaultSource) Permanent(ctx context.Context, asked []ident.CID) map[ident.CID]bool {
	return releases.Permanent(ctx, v.session.Replica.Council(), asked)
}

func (v *vaultSource) Prepare(ctx context.Context, wanted []layout.Object) error {
	byKind := map[layout.Kind]map[ident.CID]bool{}
	var fetched []ident.CID
	for _, o := range wanted {
		if byKind[o.Kind] == nil {
			byKind[o.Kind] = map[ident.CID]bool{}
		}
		if o.Kind == layout.Shard && !byKind[o.Kind][o.ID] {
			fetched = append(fetched, o.ID)
		}
		byKind[o.Kind][o.ID] = true
	}
	v.prepareEntries(ctx, byKind[layout.Entry])
	v.prepareCertificates(ctx, byKind[layout.Release])
	if requests := byKind[layout.Request]; len(requests) > 0 {
		v.session.Replica.Releases.Recall(ctx, v.session.Replica.Council(), func(request ident.CID) bool { return requests[request] })
	}
	if _, err := segments.Descriptors(ctx, v.session.Replica, fetched); err != nil { // the index then locates them
		return err
	}
	if v.reader != nil {
		v.reader.Close()
	}
	v.reader = v.session.Content.Reader(nil)
	return nil
}

func (v *vaultSource) prepareEntries(ctx context.Context, wanted map[ident.CID]bool) {
	var links []history.Link
	v.entries = map[ident.CID]history.Link{}
	for _, lane := range v.session.Replica.History.Lanes {
		for _, l := range lane {
			if wanted[l.CID] {
				v.entries[l.CID], links = l, append(links, l)
			}
		}
	}
	v.session.Replica.FetchBodies(ctx, links)
}

// prepareCertificates asks the members for those of finished releases, which a client does not keep.
func (v *vaultSource) prepareCertificates(ctx context.Context, wanted map[ident.CID]bool) {
	s := v.session
	v.certs = map[ident.CID][]byte{}
	for id := range wanted {
		if r := s.Replica.Releases.Certs[id]; r != nil && r.Cert != nil {
			v.certs[id] = r.Cert
		}
	}
	for _, answer := range s.Replica.Heard() {
		if len(v.certs) == len(wanted) || answer.Err != nil {
			continue
		}
		shown, _, _ := releases.Fetch(ctx, s.Replica.Member(answer.Member), s.Replica.Vault(), 0) // the next member may have the rest
		for _, one := range shown {
			said, err := ledger.ReadReleaseCertificate(one.Cert)
			if id := said.CID(); err == nil && wanted[id] && v.certs[id] == nil && v.Fits(layout.Object{Kind: layout.Release, ID: id}, one.Cert) {
				v.certs[id] = one.Cert
			}
		}
	}
}

func (v *vaultSource) Shards(ctx context.Context, id ident.CID) ([][]byte, error) {
	known, _, err := v.session.Replica.Index.Segment(id)
	if err != nil {
		return nil, err
	}
	key := store.Key{Vault: v.session.Replica.Vault(), Segment: id}
	fileSize, _ := disk.ShardFileSize(key, known.Descriptor) // the reader words what is wrong with a descriptor
	d, unparsed := erasure.ParseDescriptor(known.Descriptor)
	whole, err := v.reader.WholeWithRoom(ctx, id, int64(d.K)*fileSize)
	if err = cmp.Or(err, unparsed); err != nil {
		return nil, err
	}
	files, size := make([][]byte, d.K), d.RowSize()
	for row := int64(d.K) - 1; row >= 0; row-- { // each row moves back to make its file, so the last goes first
		key.Index = int(row)
		room := whole[row*fileSize : (row+1)*fileSize : (row+1)*fileSize]
		if files[row], err = disk.EncodeShard(room, key, known.Descriptor, whole[row*size:(row+1)*size]); err != nil {
			return nil, fmt.Errorf("segment %.8s: %w", id.Hex(), err)
		}
	}
	return files, nil
}

func (v *vaultSource) File(ctx context.Context, o layout.Object) ([]byte, error) {
	v.ledger.Lock()
	defer v.ledger.Unlock()
	s := v.session
	switch o.Kind {
	case layout.Charter:
		return wire.Encode(s.Replica.Chain().Charters()[o.Number-1])
	case layout.Succession:
		return s.Replica.Chain().Successions()[o.Number-2].Encode()
	case layout.Entry:
		return v.entry(ctx, v.entries[o.ID])
	case layout.Request:
		if signed, known := s.Replica.Releases.Requests[o.ID]; known {
			return wire.Encode(verify.RequestFile{V: 1, Request: signed})
		}
	case layout.Release:
		if cert := v.certs[o.ID]; cert != nil {
			return cert, nil
		}
	case layout.Undo:
		return s.Replica.Releases.Certs[o.ID].Undo, nil
	}
	return nil, errUnserved
}

func (v *vaultSource) entry(ctx context.Context, l history.Link) ([]byte, error) {
	for _, final := range v.session.Replica.Chain().Successions() { // with its acks, since another branch may have the name of its link
		if final.Entry.CID() == l.CID {
			return final.Encode()
		}
	}
	link, err := v.session.Replica.WholeLink(ctx, l)
	if err != nil {
		return nil, err
	}
	if h := v.session.Replica.History; v.session.Replica.Releases.IsForgotten(l.CID) && !h.IsRead(l.CID) {
		linkguard.Remove(h.BodyPath(l)) // only the copy needs it, and nothing else would take it out of the cache
	}
	return link.Encode()
}

func (v *vaultSource) Fits(o layout.Object, content []byte) bool {
	return verify.LedgerFile(v.session.Replica.Chain(), o, content) || verify.InAnyBranch(&v.charters, o, content)
}
