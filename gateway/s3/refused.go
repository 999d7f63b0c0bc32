package s3

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"holdfast/bucket/checksum"
	"holdfast/internal/lazy"
)

// Requests are checked against what is known, so that a feature which S3 gains later is refused too.
// The table of features only adds a name to the refusal.

// feature is a part of S3 that is not implemented. docs/reference/s3.md is checked against these.
type feature struct {
	name  string
	signs string // the parameters, headers and XML elements that ask for it; * ends a prefix
}

func refusedFeatures() []feature {
	return []feature{
		{"Access control by tags", "abac"},
		{"Ownership other than ObjectWriter", "ObjectOwnership x-amz-object-ownership"},
		{"Grants by email address", "EmailAddress"},
		{"Encryption other than AES256", "KMSMasterKeyID x-amz-server-side-encryption* x-amz-copy-source-server-side-encryption*"},
		{"Storage classes other than STANDARD and REDUCED_REDUNDANCY", "x-amz-storage-class restore intelligent-tiering"},
		{"Lifecycle transitions", "Transition NoncurrentVersionTransition"},
		{"MFA delete", "x-amz-mfa MfaDelete"},
		{"Website hosting", "website x-amz-website-redirect-location"},
		{"Replication", "replication"},
		{"Notifications and logging", "notification events logging"},
		{"Reports", "analytics inventory metrics metadataConfiguration metadataTable"},
		{"Acceleration and requester pays", "accelerate requestPayment"},
		{"Select and torrents", "select select-type torrent"},
		{"Annotations", "annotation"},
		{"Unpacking archives", "x-amz-meta-snowball-auto-extract"},
		{"Directory buckets, appending and renaming", "session renameObject x-amz-write-offset-bytes"},
	}
}

const (
	insteadOfReplication = "To keep a copy elsewhere, run `holdfast offsite add ADDRESS` on the gateway's machine."
	insteadOfTiers       = "All objects stay in one tier, so leave out tiers and transitions."
)

// insteadOf returns what to do in place of a feature that set-up scripts often ask for, or "".
func insteadOf(sign string) string {
	switch sign {
	case "notification", "events", "logging":
		return "Buckets send no events. List them instead, or start the gateway with `--access-log FILE`, which gets a line for each request."
	case "replication":
		return insteadOfReplication
	case "Transition", "NoncurrentVersionTransition":
		return insteadOfTiers
	case "KMSMasterKeyID":
		return "The vault's own keys encrypt all data, so leave this setting out."
	}
	return ""
}

// featureOf returns the name of the refused feature that a parameter, a header or an element asks for, or "".
func featureOf(name string) string {
	for _, f := range refusedFeatures() {
		for sign := range strings.FieldsSeq(f.signs) {
			if prefix, open := strings.CutSuffix(sign, "*"); sign == name || open && strings.HasPrefix(name, prefix) {
				return f.name
			}
		}
	}
	return ""
}

// notImplemented refuses a parameter, a header or an XML element.
func notImplemented(kind, name string) error {
	if kind == "header" {
		name = strings.ToLower(name)
	}
	if f := featureOf(name); f != "" {
		message := fmt.Sprintf("Not implemented: %s (the %s %.100q). %s", f, kind, name, insteadOf(name))
		return refuse(http.StatusNotImplemented, "NotImplemented", "%s", strings.TrimSpace(message))
	}
	return refuse(http.StatusNotImplemented, "NotImplemented", "The %s %.100q is not implemented for this request.", kind, name)
}

// hint matches the parameters that change the meaning of no read. The first three offer a server to add details or to save work.
// The others get past caches; no parameter of S3 begins with anything but a letter.
var hint = lazy.Regexp(`^(metadata|withUpdatedAt|allow-unordered|v|t|ts|cb|nocache|[^A-Za-z].*|)$`)

// ignores reports whether a parameter that the operation does not take leaves the meaning of the request as it is.
func (c *call) ignores(op *operation, name, value string) bool {
	switch {
	case strings.HasPrefix(strings.ToLower(name), "x-amz-"):
		return false
	case strings.HasPrefix(name, "x-"): // S3 leaves these to the client's own logs
		return true
	case op.traits&uploads != 0 && c.signed.Presigned: // version 2 admits no other names, since it does not sign them
		return strings.HasPrefix(name, "response-") || !c.isNameOfS3(name)
	case op.method == http.MethodDelete && c.signed.Presigned: // Bun names the type of the object in every link
		return strings.HasPrefix(name, "response-")
	case op.traits&anyParameter != 0: // without a value, a name of S3 asks for something other than the content
		return value != "" || featureOf(name) == "" && !slices.ContainsFunc(c.operations, func(o operation) bool { return o.selector == name })
	}
	reads := op.method == http.MethodGet || op.method == http.MethodHead
	return reads && hint().MatchString(name)
}

// isNameOfS3 reports whether a parameter selects or steers any operation or refused feature, in any letter case.
// An upload that ignored it could overwrite an object with a part or a setting.
func (c *call) isNameOfS3(name string) bool {
	names := "content-range metadataInventoryTable metadataJournalTable"
	for _, f := range refusedFeatures() {
		names += " " + f.signs
	}
	for _, op := range c.operations {
		names += " " + op.selector
		if op.target == onObject {
			names += op.parameters
		}
	}
	return slices.ContainsFunc(strings.Fields(names), func(known string) bool { return strings.EqualFold(known, name) })
}

func (c *call) checkParameters(op *operation) error {
	for name, values := range c.signed.Query {
		known := name == op.selector || strings.Contains(op.parameters, " "+name+" ") && !strings.Contains(name, " ")
		switch {
		case known && len(values) > 1:
			return invalidArgument("The parameter %q is given twice.", name)
		case !known && !c.ignores(op, name, values[0]):
			return notImplemented("parameter", name)
		}
	}
	return nil
}

const (
	metaPrefix = "X-Amz-Meta-"
	lockPrefix = "X-Amz-Object-Lock-"
)

func knownHeaders() map[string]bool {
	const names = `date content-sha256 decoded-content-length trailer algorithm credential signature security-token
		sdk-checksum-algorithm checksum-algorithm checksum-mode checksum-type mp-object-size
		acl grant-read grant-write grant-read-acp grant-write-acp grant-full-control
		expected-bucket-owner source-expected-bucket-owner tagging tagging-directive metadata-directive
		copy-source copy-source-range copy-source-if-match copy-source-if-none-match
		copy-source-if-modified-since copy-source-if-unmodified-since if-match-size if-match-last-modified-time
		object-lock-mode object-lock-retain-until-date object-lock-legal-hold bucket-object-lock-enabled
		bypass-governance-retention object-attributes max-parts part-number-marker storage-class object-ownership
		transition-default-minimum-object-size server-side-encryption-bucket-key-enabled`
	// These describe the client, or offer something that needs no action here.
	const harmless = `user-agent api-version cf-id te request-payer optional-object-attributes
		bucket-object-lock-token object-annotation-directive
		confirm-remove-self-bucket-access`
	known := map[string]bool{}
	for name := range strings.FieldsSeq(names + " " + harmless) {
		known[http.CanonicalHeaderKey("x-amz-"+name)] = true
	}
	for _, kind := range checksum.Kinds() {
		known[http.CanonicalHeaderKey(kind.Header())] = true
	}
	return known
}

// checkHeaders refuses unknown headers of S3, and conditions and locks that the operation would not honour.
func (c *call) checkHeaders(h http.Header, t traits) error {
	writes := c.request.Method != http.MethodGet && c.request.Method != http.MethodHead
	for name, values := range h {
		ok := !strings.HasPrefix(name, "X-Amz-") || c.headers[name] || strings.HasPrefix(name, metaPrefix)
		switch {
		case name == classHeader:
			ok = len(values) == 1 && (values[0] == standardClass || values[0] == reducedClass || values[0] == "")
		case name == encryptionHeader:
			ok = len(values) == 1 && values[0] == encryption
		case name == ownershipHeader:
			ok = len(values) == 1 && values[0] == objectWriter
		case name == "X-Amz-Bucket-Namespace":
			ok = len(values) == 1 && values[0] == "global"
		case name == metaPrefix+"Snowball-Auto-Extract": // the client would take the archive's files for stored
			ok = !slices.Contains(values, "true")
		case !writes:
		case name == "If-Match":
			ok = t&matches != 0
		case name == "If-None-Match":
			isForNewKey := t&onlyNew != 0 && slices.Equal(values, []string{"*"})
			ok = t&noneMatches != 0 || isForNewKey
		case name == "If-Unmodified-Since", name == "Content-Range":
			ok = false
		case strings.HasPrefix(name, "X-Amz-If-Match-"):
			ok = ok && t&matches != 0 && c.request.Method == http.MethodDelete
		case strings.HasPrefix(name, lockPrefix):
			ok = ok && t&locks != 0
		}
		if !ok {
			return notImplemented("header", name)
		}
	}
	return nil
}
