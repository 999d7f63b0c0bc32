package s3

import (
	"cmp"
	"errors"
	"net/http"
	"slices"

	"holdfast/bucket"
	"holdfast/bucket/table"
)

// readSettings reads the body of a request that configures a bucket, if the request may do that.
func (c *call) readSettings(root string, limit int64, into any) error {
	if err := c.view(c.mayAdminister, nil); err != nil {
		return err
	}
	return c.readXML(root, limit, into)
}

// configure changes the bucket's settings.
func (c *call) configure(change func(*bucket.Editor, *bucket.Settings)) error {
	return c.update(c.mayAdminister, func(_ table.Tx, e *bucket.Editor) error {
		s := e.Settings
		change(e, &s)
		return e.Configure(s)
	})
}

func (c *call) setDocument(name bucket.Document, text []byte) error {
	return c.update(c.mayAdminister, func(_ table.Tx, e *bucket.Editor) error {
		e.SetDocument(name, text)
		return nil
	})
}

func (c *call) putDocument(name bucket.Document, root string, value any) error {
	text, err := encodeXML(root, value)
	if err != nil {
		return err
	}
	return c.setDocument(name, text)
}

// optionalDocument returns a configuration of the request's bucket, or nil if it has none.
func (c *call) optionalDocument(name bucket.Document) (text []byte, err error) {
	err = c.view(c.mayAdminister, func(b *bucket.Bucket) (err error) {
		text, err = b.Document(name)
		return err
	})
	return text, err
}

// document returns a configuration of the request's bucket. Missing is S3's code for a bucket without it.
func (c *call) document(name bucket.Document, missing string) ([]byte, error) {
	text, err := c.optionalDocument(name)
	if err == nil && text == nil {
		err = refuse(http.StatusNotFound, missing, "The bucket has no %s configuration.", name)
	}
	return text, err
}

// getDocument returns the operation that sends a document.
func getDocument(name bucket.Document, missing string) func(*call) error {
	return func(c *call) error {
		text, err := c.document(name, missing)
		if err != nil {
			return err
		}
		if name == bucket.Policy {
			return c.sendAs("application/json", http.StatusOK, text)
		}
		return c.send(http.StatusOK, text)
	}
}

func deleteDocument(name bucket.Document) func(*call) error {
	return func(c *call) error { return c.noContent(c.setDocument(name, nil)) }
}

// mfaDocument holds the value of MfaDelete, which S3 reports only once a client has set it.
const mfaDocument bucket.Document = "mfaDelete"

type versioningConfiguration struct{ Status, MfaDelete string }

func versioningNames() [3]string {
	return [...]string{bucket.Versioned: "Enabled", bucket.Suspended: "Suspended"}
}

// named returns the value that has a name in a list which is indexed by values, or 0.
func named[T ~uint8](names [3]string, name string) T {
	for value, n := range names {
		if n == name {
			return T(value)
		}
	}
	return 0
}

func (c *call) getVersioning() error {
	d := newDocument("VersioningConfiguration")
	err := c.view(c.maySee, func(b *bucket.Bucket) error {
		mfa, err := b.Document(mfaDocument)
		d.optional("Status", versioningNames()[b.Versioning])
		d.optional("MfaDelete", string(mfa))
		return err
	})
	if err != nil {
		return err
	}
	return c.reply(d)
}

func (c *call) putVersioning() error {
	var config versioningConfiguration
	if err := c.readSettings("VersioningConfiguration", maxSettingsXML, &config); err != nil {
		return err
	}
	if config.MfaDelete != "" && config.MfaDelete != "Disabled" {
		return notImplemented("element", "MfaDelete")
	}
	state := named[bucket.Versioning](versioningNames(), config.Status)
	if state == bucket.Unversioned {
		return malformed("Status must be Enabled or Suspended.")
	}
	err := c.configure(func(e *bucket.Editor, s *bucket.Settings) {
		s.Versioning = state
		if config.MfaDelete != "" {
			e.SetDocument(mfaDocument, []byte(config.MfaDelete))
		}
	})
	if errors.Is(err, bucket.ErrVersioning) {
		// Terraform's provider goes on to destroy a locked bucket only if it reads S3's own words.
		return refuse(http.StatusConflict, "InvalidBucketState", "An Object Lock configuration is present on this bucket, so the versioning state cannot be changed.")
	}
	return err
}

const publicAccessRoot = "PublicAccessBlockConfiguration"

// publicAccessBlock is the document PublicAccess. The bucket's settings repeat its two flags about ACLs.
type publicAccessBlock struct{ BlockPublicAcls, IgnorePublicAcls, BlockPublicPolicy, RestrictPublicBuckets bool }

func blockOf(b *bucket.Bucket) (block publicAccessBlock, err error) {
	text, err := b.Document(bucket.PublicAccess)
	if err != nil {
		return block, err
	}
	return parseBlock(text)
}

func (c *call) putPublicAccess() error {
	var asked blockRequest
	if err := c.readSettings(publicAccessRoot, maxSettingsXML, &asked); err != nil {
		return err
	}
	return c.update(c.mayAdminister, func(_ table.Tx, e *bucket.Editor) error {
		before, err := blockOf(e.Bucket)
		if err != nil { // the settings repeat the flag that matters most
			before = publicAccessBlock{IgnorePublicAcls: e.IgnorePublic}
		}
		return setBlock(e, asked.appliedTo(before))
	})
}

// blockRequest is the body of PutPublicAccessBlock. A flag that it does not name is nil.
type blockRequest struct{ BlockPublicAcls, IgnorePublicAcls, BlockPublicPolicy, RestrictPublicBuckets *bool }

// appliedTo returns the block after the request. Many clients send false for each flag that their user has not named,
// and a user may not know that a new bucket ignores public ACLs.
//
// SPEC: A request that sets any flag keeps the flags that it does not name, and never clears `IgnorePublicAcls`.
func (r blockRequest) appliedTo(before publicAccessBlock) publicAccessBlock {
	isSet := func(flag *bool) bool { return flag != nil && *flag }
	if !slices.ContainsFunc([]*bool{r.BlockPublicAcls, r.IgnorePublicAcls, r.BlockPublicPolicy, r.RestrictPublicBuckets}, isSet) {
		return publicAccessBlock{}
	}
	after := publicAccessBlock{
		BlockPublicAcls:       *cmp.Or(r.BlockPublicAcls, &before.BlockPublicAcls),
		IgnorePublicAcls:      isSet(r.IgnorePublicAcls) || before.IgnorePublicAcls,
		BlockPublicPolicy:     *cmp.Or(r.BlockPublicPolicy, &before.BlockPublicPolicy),
		RestrictPublicBuckets: *cmp.Or(r.RestrictPublicBuckets, &before.RestrictPublicBuckets),
	}
	if after.BlockPublicPolicy && before.RestrictPublicBuckets { // it would put a public policy back in force
		after.RestrictPublicBuckets = true
	}
	return after
}

func (c *call) deletePublicAccess() error {
	return c.noContent(c.configure(func(e *bucket.Editor, s *bucket.Settings) {
		s.BlockPublic = false
		s.IgnorePublic = false
		e.SetDocument(bucket.PublicAccess, nil)
	}))
}
