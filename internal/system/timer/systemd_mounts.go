package timer

import (
	"fmt"
	"strings"

	"holdfast/internal/lazy"
)

// mountLines makes a machine's service start after the disk with its data. systemd never starts a service again whose
// required mount was late or has gone, so a removable one is only wanted. WantsMountsFor would need systemd 256.
func (s Service) mountLines() string {
	if !s.Removable {
		return "RequiresMountsFor=" + plainWords(s.Data) + "\n"
	}
	return fmt.Sprintf("Wants=%s\nAfter=%[1]s\n", strings.Join(mountUnits(s.Data), " "))
}

var escapedInUnitName = lazy.Regexp(`^\.|[^\w:./]`)

// mountUnits names the mounts that a folder and those above it would have. systemd ignores those that do not exist.
func mountUnits(dir string) (units []string) {
	escaped := escapedInUnitName().ReplaceAllStringFunc(strings.Trim(dir, "/"), func(char string) (hex string) {
		for _, b := range []byte(char) {
			hex += fmt.Sprintf(`\x%02x`, b)
		}
		return hex
	})
	parts := strings.Split(escaped, "/")
	for i := range parts {
		units = append(units, strings.Join(parts[:i+1], "-")+".mount")
	}
	return units
}
