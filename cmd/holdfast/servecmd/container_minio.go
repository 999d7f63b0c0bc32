package servecmd

import (
	"os"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/gateways"
)

// This file holds what the log says about the variables of a compose file that had MinIO.

const minioPrefix = "MINIO_"

// ignoredVariables returns a line for each of MinIO's variables that has no effect. No line has a value, which may be a secret.
// It is called before adoptMinIOKey.
func ignoredVariables() (lines []string) {
	for _, setting := range os.Environ() {
		name, value, _ := strings.Cut(setting, "=")
		rest, isMinIO := strings.CutPrefix(name, minioPrefix)
		isKey := slices.Contains([]string{"ROOT_USER", "ROOT_PASSWORD"}, strings.TrimSuffix(rest, gateways.FileSuffix))
		isSet := isMinIO && value != ""
		if isSet && (!isKey || hasGivenKey()) {
			lines = append(lines, name+" is ignored; "+remedyFor(rest))
		}
	}
	slices.Sort(lines)
	return lines
}

// remedyFor takes a variable's name without its prefix.
func remedyFor(name string) string {
	for _, r := range []struct{ prefixes, remedy string }{
		{"ROOT_", "holdfast's own variables give the access key, so remove it"},
		{"ACCESS_KEY SECRET_KEY", "give the key in " + gateways.EnvAccessKey + " and " + gateways.EnvSecretKey},
		{"API_CORS", "give each bucket that a web page uses a CORS rule, with mc cors set or aws s3api put-bucket-cors"},
		{"API_STALE_UPLOADS", "give each bucket the lifecycle rule AbortIncompleteMultipartUpload"},
		{"DEFAULT_BUCKETS", "name the buckets in " + gateways.EnvBuckets},
		{"DOMAIN", "add --domain NAME to the command"},
		{"SERVER_URL", "add --external-url URL to the command"},
		{"ADDRESS API_PORT", "set the port with --listen in the command"},
		{"VOLUMES", "name the folder with --store in the command"},
		{"OPTS CONFIG_ENV_FILE", "give the settings as flags of the command; holdfast serve s3 --help lists them"},
		{"REGION SITE_", "the gateway accepts every region, so remove it"},
		{"BROWSER CONSOLE", "there is no console; holdfast status and holdfast ui show the state"},
		{"PROMETHEUS", "add --metrics-listen :9002 to the command, and read /metrics there"},
		{"AUDIT_ LOGGER_", "add --access-log - to the command"},
		{"NOTIFY_", "buckets send no events, so the application has to list them"},
		{"IDENTITY_ POLICY_", "there is no LDAP or OpenID; make access keys with holdfast s3 key add"},
		{"KMS_", "all data is encrypted with the vault's keys, so turn SSE-KMS off in the applications"},
		{"STORAGE_CLASS ERASURE_", "the vault decides the redundancy; repeat --store for more disks"},
	} {
		if slices.ContainsFunc(strings.Fields(r.prefixes), func(prefix string) bool { return strings.HasPrefix(name, prefix) }) {
			return r.remedy
		}
	}
	return "holdfast has no such setting, so remove it"
}

// warnOfIgnored is silent for the health check and other commands, which run with the same variables.
func (e entry) warnOfIgnored(args []string) {
	if len(args) > 0 && args[0] != "serve" {
		return
	}
	log := e.Inner(e.In)
	log.JSON = slices.Contains(args, "--json")
	for _, line := range ignoredVariables() {
		log.Warn("%s", line)
	}
}
