package timer

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/text/encoding/unicode"
)

// Rewrite replaces texts in the name and the command of an installed timer, and keeps all else. The new texts must
// need no quoting, and the name must change. It can be repeated after an interruption.
func (s Scheduler) Rewrite(ctx context.Context, t Timer, texts *strings.Replacer) error {
	files, err := s.backend().installed(ctx, t)
	if err != nil {
		return err
	}
	for i, f := range files {
		files[i] = File{filepath.Join(filepath.Dir(f.Path), texts.Replace(filepath.Base(f.Path))), texts.Replace(f.Text)}
	}
	if err := s.backend().install(ctx, Timer{Name: texts.Replace(t.Name), User: t.User, Dir: t.Dir}, files); err != nil {
		return err
	}
	return s.Remove(ctx, t)
}

// Retime gives an installed timer the times of t. Its command and its variables stay as they were installed.
func (s Scheduler) Retime(ctx context.Context, t Timer) error {
	old, unread := s.backend().installed(ctx, t)
	files, err := s.Files(t)
	if err := errors.Join(unread, err); err != nil {
		return err
	}
	if s == Launchd { // its one file has the command before the times
		command, _, _ := strings.Cut(old[0].Text, launchdTimes)
		_, times, _ := strings.Cut(files[0].Text, launchdTimes)
		old[0].Text = command + launchdTimes + times
	}
	if files[0] = old[0]; s == Systemd { // the logins belong to the variables
		files = append(files[:2], old[2:]...)
	}
	return installOrRestore(ctx, s.backend(), t, files)
}

func readFiles(paths ...string) (files []File, err error) {
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		files = append(files, File{path, string(text)})
	}
	return files, nil
}

func (systemd) installed(_ context.Context, t Timer) ([]File, error) {
	dir, err := unitDir(t.User)
	if err != nil {
		return nil, err
	}
	return readUnits(filepath.Join(dir, t.Name+".service"), filepath.Join(dir, t.Name+".timer"))
}

func (cron) installed(ctx context.Context, t Timer) ([]File, error) {
	files, err := readFiles(t.ownFile(".sh"))
	if err != nil {
		return nil, err
	}
	table, err := readCrontab(ctx)
	own := File{Path: "crontab"}
	for line := range strings.Lines(table) {
		if t.nameOfLine(line) == t.Name {
			own.Text += strings.TrimSuffix(line, "\n") + "\n"
		}
	}
	return append(files, own), err
}

func (launchd) installed(_ context.Context, t Timer) ([]File, error) {
	path, _, err := launchdPlace(t)
	if err != nil {
		return nil, err
	}
	return readFiles(path)
}

func (tasks) installed(_ context.Context, t Timer) ([]File, error) {
	files, err := readFiles(t.ownFile(".cmd"), t.ownFile(".xml"))
	if err != nil {
		return nil, err
	}
	files[0].Text = strings.ReplaceAll(files[0].Text, "\r\n", "\n")
	files[1].Text, err = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewDecoder().String(files[1].Text)
	return files, err
}
