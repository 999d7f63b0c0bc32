package servecmd

import (
	"errors"
	"os"
	"path/filepath"
	"slices"

	"holdfast/cmd/holdfast/gateways"
)

// secretsDir is where MinIO looks for a secret's file that is named without a folder.
const secretsDir = "/run/secrets"

func isSet(variable string) bool { return os.Getenv(variable) != "" }

// hasGivenKey reports whether a variable of holdfast gives an access key, or a part of one.
func hasGivenKey() bool {
	return slices.ContainsFunc([]string{
		gateways.EnvAccessKey, gateways.EnvAccessKey + gateways.FileSuffix,
		gateways.EnvSecretKey, gateways.EnvSecretKey + gateways.FileSuffix, gateways.EnvKeyFile,
	}, isSet)
}

// adoptMinIOKey renames MinIO's variables for the key, unless those of holdfast give one. Only a container does that:
// in a shell they may describe the server that the data is moved from.
func adoptMinIOKey() (failed error) {
	hasOwn := hasGivenKey()
	for from, to := range map[string]string{"MINIO_ROOT_USER": gateways.EnvAccessKey, "MINIO_ROOT_PASSWORD": gateways.EnvSecretKey} {
		value, file := os.Getenv(from), os.Getenv(from+gateways.FileSuffix)
		if file != "" && !filepath.IsAbs(file) {
			file = filepath.Join(secretsDir, file)
		}
		switch {
		case hasOwn:
		case file != "":
			failed = errors.Join(failed, os.Setenv(to+gateways.FileSuffix, file))
		case value != "":
			failed = errors.Join(failed, os.Setenv(to, value))
		}
		failed = errors.Join(failed, os.Unsetenv(from))
	}
	return failed
}
