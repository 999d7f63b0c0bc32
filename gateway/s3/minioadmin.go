package s3

import (
	"net/http"
	"slices"
	"strings"

	"holdfast/internal/lazy"
)

// MinIO's admin API lives below /minio/admin/, which in S3 addresses objects of a bucket named minio.
// This file tells its clients what to do instead, and leaves such a bucket usable.

var adminKey = lazy.Regexp(`^admin/v[0-9]+/(.+)$`)

// adminCall returns the name of the call that the path has in MinIO's admin API, or "".
// A request without a valid key is no such call, so strangers get no advice.
func (c *call) adminCall() string {
	isBelowMinIO := !c.virtual && c.bucket == "minio"
	if c.who == nil || !isBelowMinIO {
		return ""
	}
	if match := adminKey().FindStringSubmatch(c.key); match != nil {
		return match[1]
	}
	return ""
}

// refuseAdminClient refuses MinIO's admin library whether or not the bucket exists.
// Otherwise a new user's secret would be stored as an object, and mc would report success.
// The advice is added to the answer by adviceOnFailure.
func (c *call) refuseAdminClient() error {
	if c.adminCall() != "" && strings.Contains(c.request.UserAgent(), "madmin-go/") {
		return refuse(http.StatusNotImplemented, "NotImplemented", "This server is holdfast.")
	}
	return nil
}

// adviceOnFailure returns what to add to an error that a call of the admin API gets from any client, or "".
func (c *call) adviceOnFailure(code string) string {
	name := c.adminCall()
	isTypical := code == "NoSuchBucket" || code == "NotImplemented" || code == "MethodNotAllowed"
	if name == "" || !isTypical {
		return ""
	}
	return adminAdvice(name)
}

func adminAdvice(name string) string {
	const verdict = "MinIO's admin API is not available. "
	onGateway := func(purpose, command string) string {
		return verdict + "To " + purpose + ", run `" + command + "` on the gateway's machine or in its container."
	}
	has := func(word string) bool { return strings.Contains(name, word) }
	isAboutKeys := slices.ContainsFunc([]string{"user", "account", "access-key", "group", "polic"}, has)
	switch {
	case has("quota"):
		return onGateway("set a quota", "holdfast bucket quota BUCKET SIZE")
	case has("remote-target"), has("replication"):
		return verdict + insteadOfReplication
	case has("tier"):
		return verdict + insteadOfTiers
	case has("config"):
		return onGateway("see the flags that configure it", "holdfast serve s3 --help")
	case !isAboutKeys:
		return onGateway("see its state", "holdfast status") + " To wait for it, use `mc ready ALIAS`."
	case has("list"), has("info"):
		return onGateway("see the access keys and their rights", "holdfast s3 key list")
	case has("polic"):
		return onGateway("give rights to an access key", "holdfast s3 key change NAME --allow all:BUCKET")
	case has("remove"), has("delete"), has("status"):
		return onGateway("remove an access key", "holdfast s3 key remove NAME")
	}
	return onGateway("make an access key", "holdfast s3 key add NAME --allow all:BUCKET") +
		" Add `--id ID --secret-file FILE` to choose its ID and secret."
}
