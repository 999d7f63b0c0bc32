package bucketaccess

import (
	"errors"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/gateway/s3"
)

// State is who may use a bucket at one time, the ACLs of its objects aside. In the zero value it does not exist.
type State struct {
	exists        bool
	access        bucket.Access
	policy, block []byte
	published     s3.Publication
	lifecycle     []byte
}

// StateOf reads a bucket, which may be nil.
func StateOf(b *bucket.Bucket) (State, error) {
	if b == nil {
		return State{}, nil
	}
	s := State{exists: true, access: b.Access()}
	for _, name := range []bucket.Document{bucket.Policy, bucket.PublicAccess, bucket.Lifecycle} {
		text, err := b.Document(name)
		if errors.Is(err, bucket.ErrFormat) { // a hostile gateway's garbage stops no rewind
			text = []byte{}
		} else if err != nil {
			return State{}, err
		}
		s.setDocument(b.Name, name, text)
	}
	return s, nil
}

func (s *State) setDocument(in string, name bucket.Document, text []byte) {
	switch name {
	case bucket.Lifecycle:
		s.lifecycle = text
		return
	case bucket.Policy:
		s.policy = text
	default:
		s.block = text
	}
	s.published, _ = s3.PublicationOf(in, s.policy, s.block) // documents that cannot be read open nothing
}

// isWiderThan reports whether the owner or the ACL lets in a key that an earlier State did not.
func (s State) isWiderThan(earlier State) bool {
	acl := s.access.ACL
	if acl.Owner != "" && acl.Owner != earlier.access.ACL.Owner {
		return true
	}
	for _, g := range acl.Grants {
		had := given(earlier.access.ACL, g)
		isGroup := g.Group != bucket.OneUser
		switch {
		case isTo(g, acl.Owner), isGroup && s.access.IgnorePublic:
			continue
		case isGroup && earlier.access.IgnorePublic:
			had = 0
		}
		if g.Permission&^had != 0 {
			return true
		}
	}
	return false
}

// narrowerPolicy returns one of two policies, or nil.
//
// SPEC: Of two policies the narrower one stays, and neither if each opens something that the other does not.
func narrowerPolicy(in string, then, now []byte) []byte {
	earlier, err := s3.PublicationOf(in, then, nil)
	if err != nil {
		return nil
	}
	present, err := s3.PublicationOf(in, now, nil)
	switch {
	case err != nil:
		return nil
	case earlier.Within(present):
		return then
	case present.Within(earlier):
		return now
	}
	return nil
}

// limitDocument returns the row that the policy or the public access block gets in place of that of the past.
func (g *Guard) limitDocument(name bucket.Document, past table.Row) (table.Row, error) {
	text, err := bucket.DocumentIn(past)
	if err != nil {
		return table.Row{}, err
	}
	g.reopened.setDocument(g.name, name, text)
	if name == bucket.Policy {
		text = narrowerPolicy(g.name, text, g.now.policy)
	} else if stricter, err := s3.StricterBlock(text, g.now.block); err == nil { // one that cannot be read is no owner's closing
		text = stricter
	}
	g.after.setDocument(g.name, name, text)
	g.Closed.Published = g.reopened.published.Beyond(g.after.published)
	return bucket.DocumentRow(g.name, name, text), nil
}
