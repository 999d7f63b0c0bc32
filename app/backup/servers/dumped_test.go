//go:build slow

package servers

import (
	"os"
	"testing"
)

func TestASocketIsTheSameThroughALink(t *testing.T) {
	dir := t.TempDir()
	if os.WriteFile(dir+"/sock", nil, 0o600) != nil || os.Symlink(dir, dir+"/var") != nil {
		t.Skip("no link can be made")
	}
	s := Server{Product: "MySQL", Command: []string{"mariadb-dump", "--socket=" + dir + "/sock"}}
	for socket, elsewhere := range map[string]bool{"/sock": false, "/var/sock": false, "/other": true} {
		if s.isElsewhere([]string{"mysqldump", "-S", dir + socket}) != elsewhere {
			t.Errorf("%s: want %v", socket, elsewhere)
		}
	}
}
