//go:build slow

package commandtest

import (
	"bufio"
	"os"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/ptytest"
	"holdfast/testnet/stories/shoptest"
)

// runAgreeing runs a command at a terminal, and answers each question with yes. It returns the exit code and the screen.
func runAgreeing(s *shoptest.Shop, args ...string) (int, string) {
	screen, program, err := ptytest.Open()
	s.Must(err)
	defer screen.Close()
	shown := make(chan string)
	go func() {
		var all strings.Builder
		for in := bufio.NewReader(screen); ; {
			part, err := in.ReadString(']')
			all.WriteString(part)
			if err != nil {
				break
			}
			if strings.HasSuffix(part, "[y/N]") {
				screen.WriteString("y\n")
			}
		}
		shown <- all.String()
	}()
	a, _, _ := clitest.New()
	a.In, a.Err = program, program
	code := root.Execute(s.Context(), args, a)
	s.Must(program.Close())
	return code, <-shown
}

func TestATerminalAsksAboutFilesButNotAboutADatabasesFolder(t *testing.T) {
	effort.Slow(t)
	s := shoptest.New(t)
	srv := s.Path("srv")
	plant(s, srv, "prices", "pg/PG_VERSION", "pg/base/table", "pg/global/control")
	s.Run(0, "backup", srv)
	restore := []string{"restore", "latest:" + srv, "--target", srv}

	s.Must(os.WriteFile(srv+"/prices", []byte("today"), 0o600))
	code, screen := runAgreeing(s, restore...)
	if code != 0 || !strings.Contains(screen, "[y/N]") || s.Read(srv+"/prices") != "prices" {
		t.Errorf("a changed file gives exit code %d:\n%s", code, screen)
	}

	s.Must(os.WriteFile(srv+"/pg/base/table", []byte("today"), 0o600))
	plant(s, srv, "pg/base/table_vm")
	code, screen = runAgreeing(s, restore...)
	if code != 3 || strings.Contains(screen, "[y/N]") || s.Read(srv+"/pg/base/table") != "today" {
		t.Errorf("a changed database gives exit code %d:\n%s", code, screen)
	}
}
