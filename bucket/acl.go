package bucket

import "slices"

// Permission is a set of things that a grant allows.
type Permission uint8

// The permissions of S3.
const (
	MayRead Permission = 1 << iota
	MayWrite
	MayReadACL
	MayWriteACL
	FullControl = MayRead | MayWrite | MayReadACL | MayWriteACL
)

// Group says to whom a grant applies.
type Group uint8

// The groups.
const (
	OneUser       Group = iota // the grant's User
	Everyone                   // also anonymous requests
	Authenticated              // every access key
)

// Grant is one entry of an ACL.
type Grant struct {
	Group      Group
	User       string
	Permission Permission
}

// ACL is the owner of a bucket or object, and what it has granted.
type ACL struct {
	Owner  string
	Grants []Grant
}

// Allows reports whether a user has a permission. The empty user is anonymous. Unless groups is true,
// only grants to single users count. The owner may always read and change the ACL.
func (a ACL) Allows(user string, p Permission, groups bool) bool {
	var has Permission
	if user != "" && user == a.Owner {
		has = MayReadACL | MayWriteACL
	}
	for _, g := range a.Grants {
		if groups && (g.Group == Everyone || g.Group == Authenticated && user != "") || g.Group == OneUser && user != "" && g.User == user {
			has |= g.Permission
		}
	}
	return has&p == p
}

// OfGroups returns the grants to groups, without an owner.
func (a ACL) OfGroups() ACL {
	return ACL{Grants: slices.DeleteFunc(slices.Clone(a.Grants), func(g Grant) bool { return g.Group == OneUser })}
}

// Equal reports whether two ACLs have the same owner, and the same grants in the same order.
func (a ACL) Equal(b ACL) bool { return a.Owner == b.Owner && slices.Equal(a.Grants, b.Grants) }

// Public reports whether a group has a grant.
func (a ACL) Public() bool {
	for _, g := range a.Grants {
		if g.Group != OneUser {
			return true
		}
	}
	return false
}

func (e *encoder) acl(a ACL) {
	e.text(a.Owner)
	e.count(len(a.Grants))
	for _, g := range a.Grants {
		e.number(uint64(g.Group))
		e.text(g.User)
		e.number(uint64(g.Permission))
	}
}

func (d *decoder) acl() ACL {
	a := ACL{Owner: d.text()}
	for range d.count() {
		a.Grants = append(a.Grants, Grant{Group(d.upTo(uint64(Authenticated))), d.text(), Permission(d.upTo(uint64(FullControl)))})
	}
	return a
}
