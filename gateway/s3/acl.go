package s3

import (
	"net/http"
	"slices"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
)

const (
	maxGrants          = 100
	allUsers           = "http://acs.amazonaws.com/groups/global/AllUsers"
	authenticatedUsers = "http://acs.amazonaws.com/groups/global/AuthenticatedUsers"
)

type permissionName struct {
	permission  bucket.Permission
	xml, header string
}

func permissionNames() [5]permissionName {
	return [...]permissionName{
		{bucket.MayRead, "READ", "X-Amz-Grant-Read"},
		{bucket.MayWrite, "WRITE", "X-Amz-Grant-Write"},
		{bucket.MayReadACL, "READ_ACP", "X-Amz-Grant-Read-Acp"},
		{bucket.MayWriteACL, "WRITE_ACP", "X-Amz-Grant-Write-Acp"},
		{bucket.FullControl, "FULL_CONTROL", "X-Amz-Grant-Full-Control"},
	}
}

type grantee struct{ ID, DisplayName, URI string }

type accessControlPolicy struct {
	Owner             struct{ ID, DisplayName string }
	AccessControlList struct {
		Grant []struct {
			Grantee    grantee
			Permission string
		}
	}
}

func (g grantee) grant(p bucket.Permission) (bucket.Grant, error) {
	switch {
	case g.ID != "" && g.URI == "":
		return bucket.Grant{User: g.ID, Permission: p}, nil
	case g.ID == "" && g.URI == allUsers:
		return bucket.Grant{Group: bucket.Everyone, Permission: p}, nil
	case g.ID == "" && g.URI == authenticatedUsers:
		return bucket.Grant{Group: bucket.Authenticated, Permission: p}, nil
	}
	return bucket.Grant{}, invalidArgument("A grantee is the name of an access key, or the group AllUsers or AuthenticatedUsers.")
}

func (p *accessControlPolicy) acl(owner string) (bucket.ACL, error) {
	acl, names := bucket.ACL{Owner: owner}, permissionNames()
	if p.Owner.ID != "" && p.Owner.ID != owner {
		return acl, refuse(http.StatusForbidden, "AccessDenied", "An ACL cannot change the owner.")
	}
	for _, g := range p.AccessControlList.Grant {
		i := slices.IndexFunc(names[:], func(n permissionName) bool { return n.xml == g.Permission })
		if i < 0 {
			return acl, refuse(http.StatusBadRequest, "MalformedACLError", "%.40q is not a permission.", g.Permission)
		}
		grant, err := g.Grantee.grant(names[i].permission)
		if err != nil {
			return acl, err
		}
		acl.Grants = append(acl.Grants, grant)
	}
	return acl, nil
}

func cannedACL(name, owner, bucketOwner string) (bucket.ACL, error) {
	var grants []bucket.Grant
	switch name {
	case "", "private":
	case "public-read":
		grants = []bucket.Grant{{Group: bucket.Everyone, Permission: bucket.MayRead}}
	case "public-read-write":
		grants = []bucket.Grant{{Group: bucket.Everyone, Permission: bucket.MayRead}, {Group: bucket.Everyone, Permission: bucket.MayWrite}}
	case "authenticated-read":
		grants = []bucket.Grant{{Group: bucket.Authenticated, Permission: bucket.MayRead}}
	case "bucket-owner-read":
		grants = []bucket.Grant{{User: bucketOwner, Permission: bucket.MayRead}}
	case "bucket-owner-full-control":
		grants = []bucket.Grant{{User: bucketOwner, Permission: bucket.FullControl}}
	case "aws-exec-read", "log-delivery-write":
		return bucket.ACL{}, notImplemented("ACL", name)
	default:
		return bucket.ACL{}, invalidArgument("%.40q is not a canned ACL.", name)
	}
	grants = slices.DeleteFunc(grants, func(g bucket.Grant) bool { return g.Group == bucket.OneUser && (g.User == owner || g.User == "") })
	return bucket.ACL{Owner: owner, Grants: append(grants, bucket.Grant{User: owner, Permission: bucket.FullControl})}, nil
}

// headerACL returns the ACL that headers ask for, which is private if none does.
func headerACL(h http.Header, owner, bucketOwner string) (acl bucket.ACL, given bool, err error) {
	acl.Owner = owner
	for _, n := range permissionNames() {
		for item := range strings.SplitSeq(strings.Join(h[n.header], ","), ",") {
			var to grantee
			switch kind, value, _ := strings.Cut(strings.TrimSpace(item), "="); strings.ToLower(kind) {
			case "":
				continue
			case "id":
				to.ID = strings.Trim(value, `"`)
			case "uri":
				to.URI = strings.Trim(value, `"`)
			case "emailaddress":
				return acl, true, notImplemented("grantee", "EmailAddress")
			}
			grant, err := to.grant(n.permission)
			if err != nil {
				return acl, true, err
			}
			acl.Grants = append(acl.Grants, grant)
		}
	}
	canned := h.Get("X-Amz-Acl")
	if acl.Grants == nil {
		acl, err = cannedACL(canned, owner, bucketOwner)
		return acl, canned != "", err
	}
	if canned != "" {
		err = invalidRequest("A request may have a canned ACL or grants, but not both.")
	}
	return acl, true, err
}

// checkGrants says whether an ACL may be stored in a bucket with these settings.
func (c *call) checkGrants(acl bucket.ACL, s bucket.Settings) error {
	if len(acl.Grants) > maxGrants {
		return invalidArgument("An ACL may have %d grants.", maxGrants)
	}
	c.record.PublicACL = acl.Public()
	if s.BlockPublic && acl.Public() {
		return refuse(http.StatusForbidden, "AccessDenied", "This bucket blocks public ACLs.")
	}
	for _, g := range acl.Grants {
		if _, exists := c.keys.ByName(g.User); !exists && g.Group == bucket.OneUser && g.User != acl.Owner && g.User != s.ACL.Owner {
			return invalidArgument("No access key has the name %.130q.", g.User)
		}
	}
	return nil
}

// newObjectACL returns the ACL of an object that the request writes. A key with rights in the bucket needs
// the right admin to share it with others than the bucket's owner.
func (c *call) newObjectACL(b *bucket.Bucket) (bucket.ACL, error) {
	acl, _, err := headerACL(c.signed.Header, c.user(), b.ACL.Owner)
	if err != nil {
		return acl, err
	}
	shares := slices.ContainsFunc(acl.Grants, func(g bucket.Grant) bool {
		return g.Group != bucket.OneUser || g.User != acl.Owner && g.User != b.ACL.Owner
	})
	if shares && c.member(b) && !c.entitled(b, accesskeys.Admin, c.key) {
		return acl, refuse(http.StatusForbidden, "AccessDenied", "This ACL needs a key with the right admin.")
	}
	return acl, c.checkGrants(acl, b.Settings)
}

// readACL reads the body of a request that replaces an ACL, and returns what makes the new one.
func (c *call) readACL() (func(owner string, s bucket.Settings) (bucket.ACL, error), error) {
	var policy accessControlPolicy
	inBody, err := c.readOptionalXML("AccessControlPolicy", maxSettingsXML, &policy)
	return func(owner string, s bucket.Settings) (bucket.ACL, error) {
		acl, inHeader, err := headerACL(c.signed.Header, owner, s.ACL.Owner)
		if err == nil && inHeader == inBody {
			err = invalidRequest("The request must have an ACL either in its headers or in its body.")
		}
		if err == nil && inBody {
			acl, err = policy.acl(owner)
		}
		if err != nil {
			return acl, err
		}
		return acl, c.checkGrants(acl, s)
	}, err
}

// replyACL reports the grants that are in effect under a bucket's settings.
func (c *call) replyACL(acl bucket.ACL, s bucket.Settings) error {
	const typed = ` xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type=`
	d := newDocument("AccessControlPolicy")
	d.user("Owner", acl.Owner)
	d.open("AccessControlList")
	for _, g := range acl.Grants {
		if g.Group != bucket.OneUser && s.IgnorePublic {
			continue
		}
		d.open("Grant")
		if g.Group == bucket.OneUser {
			d.openWith("Grantee", typed+`"CanonicalUser"`)
			d.add("ID", g.User)
			d.add("DisplayName", g.User)
		} else {
			d.openWith("Grantee", typed+`"Group"`)
			d.add("URI", [...]string{bucket.Everyone: allUsers, bucket.Authenticated: authenticatedUsers}[g.Group])
		}
		d.close()
		for _, n := range permissionNames() {
			if n.permission == g.Permission {
				d.add("Permission", n.xml)
			}
		}
		d.close()
	}
	return c.reply(d)
}

func (c *call) getBucketACL() error {
	s, err := c.settings(func(b *bucket.Bucket) error { return c.may(b, need{accesskeys.Admin, "", bucket.MayReadACL}) })
	if err != nil {
		return err
	}
	return c.replyACL(s.ACL, s)
}

func (c *call) putBucketACL() error {
	check := func(b *bucket.Bucket) error { return c.may(b, need{accesskeys.Admin, "", bucket.MayWriteACL}) }
	if err := c.view(check, nil); err != nil {
		return err
	}
	build, err := c.readACL()
	if err != nil {
		return err
	}
	return c.update(check, func(_ table.Tx, e *bucket.Editor) (err error) {
		s := e.Settings
		if s.ACL, err = build(s.ACL.Owner, s); err != nil {
			return err
		}
		return e.Configure(s)
	})
}

func (c *call) getObjectACL() error {
	o, s, err := c.object(accesskeys.Read, bucket.MayReadACL)
	if err != nil {
		return err
	}
	return c.replyACL(o.ACL, s)
}

func (c *call) putObjectACL() error {
	if _, _, err := c.object(accesskeys.Admin, bucket.MayWriteACL); err != nil {
		return err
	}
	build, err := c.readACL()
	if err != nil {
		return err
	}
	return c.amend(accesskeys.Admin, bucket.MayWriteACL, func(b *bucket.Bucket, a *bucket.Attributes) (err error) {
		a.ACL, err = build(a.ACL.Owner, b.Settings)
		return err
	})
}
