package reference

// usualMeanings explains the JSON fields that mean the same in all messages, by their name and type.
// A field's own comment comes first. A name that has several meanings, such as name or bytes, does not belong here.
var usualMeanings = map[string]string{
	"access_key_id string":     "the access key's ID",
	"bucket string":            "the bucket's name",
	"certificate_expires time": "when the node's certificate ends",
	"charter_version integer":  "the version of the format of the vault's rules",
	"dry_run boolean":          "nothing was changed; the message says what would be",
	"fingerprint string":       "the short form of the key, which people compare",
	"hostname string":          "the name of the machine that was backed up",
	"job string":               "the job's name",
	"legal_hold boolean":       "the version has an S3 legal hold",
	"message string":           "what has happened, in words",
	"network string":           "the network's name",
	"network_id string":        "the ID of the closed network",
	"peer_id string":           "the node's libp2p peer ID",
	"quorum integer":           "how many members must agree",
	"request string":           "the request's ID",
	"scheduler string":         "what starts it, such as systemd or cron",
	"seconds_elapsed integer":  "the time since the start",
	"seconds_elapsed number":   "the time since the start",
	"short_id string":          "the beginning of the ID, as a terminal shows it",
	"snapshot_id string":       "the snapshot's ID",
	"tags array of string":     "the snapshot's tags",
	"threshold integer":        "how many guardians must agree",
	"unit string":              "the name of the timer or service",
	"vault string":             "the vault's ID",
	"vault_name string":        "what this machine calls the vault",
	"version_id string":        "the ID of the object's version",
	"zone string":              "the node's zone",
}
