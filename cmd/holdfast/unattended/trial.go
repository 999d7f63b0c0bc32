package unattended

import (
	"errors"
	"os"
	"runtime"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/cli"
)

// sessionVariables come from the system, which gives them to a user's services too.
const sessionVariables = "LANG TMPDIR XDG_RUNTIME_DIR DBUS_SESSION_BUS_ADDRESS"

// AsTimer calls try while this process has only the variables that a timer will have. So a trial fails now if it
// depends on something that only this shell has, such as a password. On Windows a task gets all of the user's saved
// variables, which look like those of the shell, so none is removed there.
func AsTimer(try func() error) error {
	if runtime.GOOS == "windows" {
		return try()
	}
	h, err := cli.Home()
	if err != nil {
		return err
	}
	shell := os.Environ()
	timer := slices.Concat(HomeEnv(h), ShellEnv(true))
	for _, variable := range shell {
		if name, _, _ := strings.Cut(variable, "="); !reachesTimer(name) {
			err = errors.Join(err, os.Unsetenv(name))
		}
	}
	defer setAll(slices.Concat(shell, timer)) // the timer's paths stay right if try has changed the folder
	if err != nil {
		return err
	}
	setAll(timer)
	return try()
}

func reachesTimer(name string) bool {
	return givenVariable().MatchString(name) || slices.Contains(strings.Fields(keptVariables+" "+sessionVariables), name)
}

func setAll(env []string) {
	for _, variable := range env {
		name, value, _ := strings.Cut(variable, "=")
		_ = os.Setenv(name, value) // only a variable without a name is refused
	}
}
