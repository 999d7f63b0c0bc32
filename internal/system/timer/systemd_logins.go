package timer

import (
	"errors"
	"io/fs"
	"slices"
	"strings"
)

// loginsExtension follows the path of a unit or a drop-in in that of its file with proxies' logins.
const loginsExtension = ".env"

// unitEnvironment returns the lines by which the unit at a path gets its variables. Every user can ask systemd
// for the values of Environment=, so a proxy with a login goes into a file of its own, which is returned too.
func unitEnvironment(path string, env []string) (lines string, logins []File) {
	var public []string
	var private string
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "$", `\$`, "`", "\\`")
	for _, variable := range env {
		if name, value, _ := strings.Cut(variable, "="); strings.HasSuffix(strings.ToUpper(name), "_PROXY") && strings.Contains(value, "@") {
			private += name + `="` + escape.Replace(value) + "\"\n"
		} else {
			public = append(public, variable)
		}
	}
	if len(public) > 0 {
		lines = "Environment=" + unitWords(public) + "\n"
	}
	if private == "" {
		return lines, nil
	}
	path += loginsExtension
	return lines + "EnvironmentFile=" + strings.ReplaceAll(path, "%", "%%") + "\n", []File{{path, private}}
}

// readUnits also reads the logins of the first unit, if it has any.
func readUnits(paths ...string) ([]File, error) {
	files, err := readFiles(append(slices.Clone(paths), paths[0]+loginsExtension)...)
	if errors.Is(err, fs.ErrNotExist) {
		return readFiles(paths...)
	}
	return files, err
}

// writeUnits also removes logins that the first unit no longer has.
func writeUnits(files []File) error {
	logins := files[0].Path + loginsExtension
	if err := write(0o755, files...); err != nil || files[len(files)-1].Path == logins {
		return err
	}
	return removeFiles(logins)
}
