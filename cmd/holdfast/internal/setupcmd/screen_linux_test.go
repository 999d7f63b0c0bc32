//go:build slow

package setupcmd_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/clitest"
	"holdfast/cmd/holdfast/internal/root"
	"holdfast/cmd/holdfast/internal/shoptest"
	"holdfast/internal/dev/effort"
	"holdfast/internal/vault/offsite/remote"
	"holdfast/internal/vault/offsite/remote/remotetest"
)

// alone is a machine without a network. Its folder has a name as short as a home folder's, since lines are counted.
func alone(t *testing.T) *street {
	effort.Slow(t)
	dir, err := os.MkdirTemp("/tmp", "")
	if err != nil {
		t.Fatal(err)
	}
	s := &street{Shop: &shoptest.Shop{TB: t, Dir: dir}}
	t.Cleanup(func() { s.Must(os.RemoveAll(dir)) })
	s.furnish(t)
	s.home = s.Path("home")
	t.Setenv(cli.EnvHome, s.home)
	t.Setenv("HOLDFAST_CACHE", s.Path("cache"))
	t.Setenv(remote.EnvAccessKey, "")
	return s
}

// reply is what a person types once a question is shown.
type reply struct{ question, answer string }

// converse runs a command at a terminal of 80 columns, and returns what stays on it, without warnings.
// The command must put the questions in their order, and no other.
func (s *street) converse(t *testing.T, replies []reply, args ...string) string {
	screen, program := clitest.NewTerminal(t)
	s.Must(unix.IoctlSetWinsize(int(program.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 80}))
	const end = "<end>"
	shown := make(chan string)
	go func() {
		text, answered, p := "", 0, make([]byte, 4096)
		for !strings.HasSuffix(text, end) {
			n, err := screen.Read(p)
			if err != nil {
				break
			}
			text += string(p[:n])
			if len(replies) > 0 && strings.Contains(text[answered:], replies[0].question) {
				_, _ = screen.WriteString(replies[0].answer + "\n") // without it the command fails
				replies, answered = replies[1:], len(text)
			}
		}
		shown <- strings.TrimSuffix(text, end)
	}()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute) // ends a question that has no reply
	defer cancel()
	code := root.Execute(ctx, args, &cli.App{In: program, Out: program, Err: program})
	_, err := program.WriteString(end)
	s.Must(err)
	text := withoutErased(<-shown)
	t.Log("\n" + text)
	if code != 0 || len(replies) > 0 {
		t.Fatalf("exit code %d, with %d questions left", code, len(replies))
	}
	return regexp.MustCompile(`warning: .*\n(  .*\n)*`).ReplaceAllString(text, "")
}

// withoutErased applies the moves of the cursor with which progress bars erase themselves.
func withoutErased(text string) string {
	up := regexp.MustCompile(`\x1b\[(\d+)A`)
	var rows []string
	for row := range strings.Lines(strings.NewReplacer("\r", "", "\x1b[J", "").Replace(text)) {
		for _, move := range up.FindAllStringSubmatch(row, -1) {
			n, _ := strconv.Atoi(move[1])
			rows = rows[:len(rows)-n]
		}
		rows = append(rows, up.ReplaceAllString(row, ""))
	}
	return strings.Join(rows, "")
}

func TestFirstSetupFitsOneScreen(t *testing.T) {
	s := alone(t)
	t.Cleanup(func() {
		a, _, _ := clitest.New()
		root.Execute(context.Background(), []string{"store", "stop"}, a)
	})
	args := []string{"setup", s.files, "--store", s.Path("st"), "--scheduler", "cron"}
	text := s.converse(t, []reply{{"no one: ", ""}, {"[yes]: ", ""}}, args...)
	if n := strings.Count(text, "\n"); n > 23 || strings.Count(text, "shop-kit") != 1 {
		t.Errorf("%d lines; want one screen that names the kit once", n)
	}
	inOrder := []string{
		"bad sectors", "never lower", "30 days", "14 days", "7 days", "90 days", "13 months", "If you later form a network", "Create the vault",
		"daily 03:30", s.files + " is saved", "Setup is complete", "1. Print the kit", "--printed", "2. Fire", "3. To be told",
	}
	for _, part := range inOrder {
		var found bool
		if _, text, found = strings.Cut(text, part); !found {
			t.Fatalf("%q is missing, or comes too early", part)
		}
	}
	piped, _ := s.patiently(0, args...)
	s.Has(piped, "The store is ready.", "Do this now", "\n\nSetup is complete.", "2. Then remove these secret files")
}

func TestQuietSetupNamesTheKitBeforeTheBackup(t *testing.T) {
	s := alone(t)
	text := s.converse(t, nil, "setup", s.files, "--store", s.Path("st"), "--yes", "--no-schedule", "--quiet")
	before, _, found := strings.Cut(text, "Backing up")
	if !found || !strings.Contains(before, "shop-kit") {
		t.Error("the kit has to wait for the first backup")
	}
}

func TestWorstDayAsksForEachSecretOnce(t *testing.T) {
	s := alone(t)
	provider := remotetest.NewServer(t, remotetest.NewMemory(time.Now), httptest.NewServer)
	provider.SetFront(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Method == http.MethodPut && strings.Contains(r.Header.Get("Authorization"), "=reader/") {
			remotetest.Refuse(w, http.StatusForbidden, "AccessDenied", "")
			return
		}
		next.ServeHTTP(w, r)
	})
	bucket := "s3:" + provider.HTTP().URL + "/" + remotetest.Bucket
	s.write(s.Path("key"), "AWS_ACCESS_KEY_ID=writer\nAWS_SECRET_ACCESS_KEY=secret\n")
	setup := []string{"setup", s.files, "--offsite", bucket, "--yes", "--no-schedule"}
	s.patiently(0, append(setup, "--store", s.Path("lost"), "--offsite-key-file", s.Path("key"))...)
	kit, err := os.ReadFile(s.inHome("kit", "shop-kit.txt"))
	s.Must(err)

	// A key that only reads cannot fill the new copy, so only then does setup ask for a second one.
	for _, keys := range [][]string{{"writer"}, {"reader", "writer"}} {
		t.Setenv(cli.EnvHome, s.Path(keys[0], "home"))
		t.Setenv("HOLDFAST_CACHE", s.Path(keys[0], "cache"))
		replies := []reply{{"24 words", string(kit)}}
		for _, id := range keys {
			replies = append(replies, reply{"access key ID", id}, reply{"its secret key", "secret"})
		}
		s.converse(t, replies[:3], "recover", "--offsite", bucket, "--target", s.Path(keys[0], "back"))
		text := s.converse(t, replies, append(setup, "--store", s.Path(keys[0], "store"), "--from-offsite", bucket, "--phrase-file", "-")...)
		s.Has(text, "The off-site copy follows each backup.")
	}
}
