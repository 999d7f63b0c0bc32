//go:build slow

package commandtest

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
	"holdfast/internal/dev/effort"
	"holdfast/testnet/stories/shoptest"
)

func TestRecoveryFromACopy(t *testing.T) {
	effort.Slow(t)
	s, film, list := shoptest.New(t), clitest.Noise(6<<20), clitest.Noise(7 << 20)[6<<20:]
	s.Backup("web", "film", film)
	s.Backup("db", "prices.csv", list)
	usb := t.TempDir()
	s.Run(0, "offsite", "add", usb, "--no-locks")
	s.On("empty")

	t.Run("first files come before the download", func(t *testing.T) {
		target, download, early := t.TempDir(), t.TempDir(), int64(-1)
		out := writerFunc(func(p []byte) {
			if bytes.Contains(p, []byte("is ready")) {
				early = sizeBelow(download)
			}
		})
		args := []string{"recover", "--phrase-file", s.Kit, "--offsite", usb, "--copy-to", download, "--target", target, "--first", "*.csv"}
		if code := root.Execute(t.Context(), args, &cli.App{In: strings.NewReader(""), Out: out, Err: io.Discard}); code != 0 {
			t.Fatalf("exit code %d", code)
		}
		if early < 0 || early > int64(len(film)/2) || sizeBelow(download) < int64(len(film)) {
			t.Errorf("%d bytes were downloaded before the first file, and %d in all", early, sizeBelow(download))
		}
		if !bytes.Equal(s.Restored(target, "web", "film"), film) || !bytes.Equal(s.Restored(target, "db", "prices.csv"), list) {
			t.Error("the files differ")
		}
	})

	t.Run("the words alone are asked for the place", func(t *testing.T) {
		_, phrase, _ := strings.Cut(s.Read(s.Kit), "phrase: ")
		words, target := filepath.Join(t.TempDir(), "words"), t.TempDir()
		s.Must(os.WriteFile(words, []byte(strings.Join(strings.Fields(phrase)[:24], " ")), 0o600))
		screen, program := clitest.NewTerminal(t)
		code := make(chan int, 1)
		go func() {
			code <- root.Execute(t.Context(), []string{"recover", "--phrase-file", words}, &cli.App{In: program, Out: io.Discard, Err: program})
			program.Close()
		}()
		r := bufio.NewReader(screen)
		for _, step := range [][2]string{{"1 to 4:", "5"}, {"1 to 4:", "1"}, {"Folder:", target}, {"Folder:", usb}, {"into:", target}} {
			for shown := ""; !strings.HasSuffix(shown, step[0]); {
				more, err := r.ReadString(':')
				s.In(t).Must(err)
				shown += more
			}
			fmt.Fprint(screen, step[1]+"\r")
		}
		go func() {
			for more, err := r.ReadString(':'); err == nil; more, err = r.ReadString(':') {
				if strings.HasSuffix(more, "[no]:") { // whether to put a source back
					fmt.Fprint(screen, "\r")
				}
			}
		}()
		if got := <-code; got != 0 || !bytes.Equal(s.Restored(target, "web", "film"), film) {
			t.Errorf("exit code %d, or the film differs", got)
		}
	})
}

type writerFunc func([]byte)

func (f writerFunc) Write(p []byte) (int, error) {
	f(p)
	return len(p), nil
}

func sizeBelow(dir string) (size int64) {
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			size += info.Size()
		}
		return nil
	})
	return size
}
