package unattended

import (
	"os"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/lazy"
)

// keptVariables decide how a message is delivered, which server a dump reads, and how this program behaves. None holds
// a secret, since every user can read the variables of a system's unit. Package timer keeps the login of a proxy apart.
const keptVariables = `HTTPS_PROXY https_proxy HTTP_PROXY http_proxy ALL_PROXY all_proxy NO_PROXY no_proxy
	SSL_CERT_FILE SSL_CERT_DIR CURL_CA_BUNDLE
	PGHOST PGPORT PGUSER PGDATABASE PGSERVICE PGPASSFILE MYSQL_HOST MYSQL_TCP_PORT MYSQL_UNIX_PORT DOCKER_HOST DOCKER_CONTEXT
	HOLDFAST_GRACE HOLDFAST_MEMORY HOLDFAST_SEND_ONCE GOMEMLIMIT GOGC`

// ShellEnv returns the variables of this shell that a timer or a service gets, so that it behaves as its test has done.
// Only one that runs users' commands needs the PATH.
func ShellEnv(withPath bool) (env []string) {
	names := strings.Fields(keptVariables)
	if withPath {
		names = append(names, "PATH")
	}
	for _, name := range names {
		value := os.Getenv(name)
		if strings.HasSuffix(name, "FILE") || name == "CURL_CA_BUNDLE" { // the command starts in another folder
			value = cli.Absolute(value)
		}
		if value != "" {
			env = append(env, name+"="+value)
		}
	}
	return env
}

var (
	usedVariable = lazy.Regexp(`\$\{?([A-Za-z_]\w*)`)
	// givenVariable matches those that every scheduler or holdfast itself sets.
	givenVariable = lazy.Regexp(`^(PATH|HOME|USER|LOGNAME|SHELL|PWD|HOLDFAST_\w+)$`)
)

// WarnUnkept names the variables that users' commands read, and that only this shell has. They may be secrets, so they are not kept.
func WarnUnkept(a *cli.App, commands ...string) {
	var names []string
	for _, m := range usedVariable().FindAllStringSubmatch(strings.Join(commands, "\n"), -1) {
		if os.Getenv(m[1]) != "" && !givenVariable().MatchString(m[1]) && !slices.Contains(strings.Fields(keptVariables), m[1]) {
			names = append(names, "$"+m[1])
		}
	}
	if slices.Sort(names); len(names) > 0 {
		a.Warn("a command uses %s of this shell, which it will not have when it runs unattended; let it read the value from a file",
			strings.Join(slices.Compact(names), ", "))
	}
}
