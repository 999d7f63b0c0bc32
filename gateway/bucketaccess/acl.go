package bucketaccess

import (
	"slices"

	"holdfast/bucket"
)

// This file narrows ACLs. It follows how package s3 reads them: a grant to the bucket's owner gives nothing, and
// an object's owner gains from it only as a guest, who writes by a grant of the bucket.

// given returns what an ACL gives to the grantee of another ACL's grant.
func given(acl bucket.ACL, to bucket.Grant) (has bucket.Permission) {
	for _, g := range acl.Grants {
		isSame := g.Group == to.Group && g.User == to.User
		includes := g.Group == bucket.Everyone && to.Group == bucket.Authenticated
		if isSame || includes {
			has |= g.Permission
		}
	}
	return has
}

// narrowed returns grants without the permissions that allowed does not return for them.
func narrowed(grants []bucket.Grant, allowed func(bucket.Grant) bucket.Permission) (kept []bucket.Grant) {
	for _, g := range grants {
		left := g.Permission & allowed(g)
		if left == g.Permission {
			kept = append(kept, g)
			continue
		}
		// S3 has no name for a part of full control.
		for _, p := range []bucket.Permission{bucket.MayRead, bucket.MayWrite, bucket.MayReadACL, bucket.MayWriteACL} {
			if left&p != 0 {
				kept = append(kept, bucket.Grant{Group: g.Group, User: g.User, Permission: p})
			}
		}
	}
	return kept
}

func isTo(g bucket.Grant, user string) bool { return g.Group == bucket.OneUser && g.User == user }

// bucketAccess returns what both times allow. Now is nil for a bucket that has been deleted.
func bucketAccess(then bucket.Access, now *bucket.Access) bucket.Access {
	if now == nil {
		now = &bucket.Access{ACL: bucket.ACL{Owner: then.ACL.Owner}}
		if then.IgnorePublic { // these open nothing
			now.ACL.Grants = then.ACL.OfGroups().Grants
		}
	}
	both := bucket.Access{BlockPublic: then.BlockPublic || now.BlockPublic, IgnorePublic: then.IgnorePublic || now.IgnorePublic}
	keepsOwner := then.ACL.Owner == now.ACL.Owner
	if keepsOwner {
		both.ACL.Owner = then.ACL.Owner
	}
	both.ACL.Grants = narrowed(then.ACL.Grants, func(g bucket.Grant) bucket.Permission {
		switch {
		case !isTo(g, then.ACL.Owner) && !isTo(g, now.ACL.Owner):
			return given(now.ACL, g)
		case keepsOwner:
			return bucket.FullControl
		}
		return 0
	})
	return both
}

// objectACL returns the ACL of a version or an upload that comes back. Present are the ACLs that stand for it now.
// Without any it has been deleted, and so has been closed to all.
func (g *Guard) objectACL(then bucket.ACL, present []bucket.ACL) bucket.ACL {
	after := g.after.access
	sameOwner := len(present) > 0 && !slices.ContainsFunc(present, func(p bucket.ACL) bool { return p.Owner != then.Owner })
	mayBeGuest := then.Owner != after.ACL.Owner && after.ACL.Allows(then.Owner, bucket.MayWrite, !after.IgnorePublic)
	acl := bucket.ACL{Owner: then.Owner}
	if mayBeGuest && !sameOwner {
		acl.Owner = after.ACL.Owner
	}
	acl.Grants = narrowed(then.Grants, func(grant bucket.Grant) bucket.Permission {
		isGroup := grant.Group != bucket.OneUser
		switch {
		// These give nothing, so they stay.
		case isTo(grant, after.ACL.Owner):
			return bucket.FullControl
		case isTo(grant, then.Owner) && !mayBeGuest:
			return bucket.FullControl
		case isGroup && after.IgnorePublic && len(present) == 0:
			return bucket.FullControl

		// These gave nothing at one of the two times.
		case isGroup && g.then.access.IgnorePublic && !after.IgnorePublic:
			return 0
		case isTo(grant, g.then.access.ACL.Owner), isTo(grant, g.now.access.ACL.Owner):
			return 0
		case len(present) == 0:
			return 0

		// An object's owner does not count among the keys of this group, so it changes with the owner.
		case !sameOwner && grant.Group == bucket.Authenticated:
			return 0
		case !sameOwner && isTo(grant, then.Owner):
			return 0
		}
		return givenByAll(present, grant, sameOwner)
	})
	return acl
}

// givenByAll leaves out what an ACL gives to an owner that loses the object.
func givenByAll(present []bucket.ACL, grant bucket.Grant, sameOwner bool) bucket.Permission {
	has := bucket.FullControl
	for _, acl := range present {
		if !sameOwner && isTo(grant, acl.Owner) {
			return 0
		}
		has &= given(acl, grant)
	}
	return has
}
