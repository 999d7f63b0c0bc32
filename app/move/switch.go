package move

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"holdfast/bucket/accesskeys"
	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/timer"
	"holdfast/internal/unitkind"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
	"holdfast/vault/news"
	"holdfast/vault/oldvault"
	"holdfast/vault/replica"
)

// switchOver gives the new vault the old one's name. Each step does only what is missing.
//
// SPEC: Jobs, services and scripts name a vault by its name on this machine, so the switch exchanges the names.
func (m *Move) switchOver(ctx context.Context, p *pause) (undone []string, err error) {
	if m.Stage == Copying {
		m.Stage, m.OldName = Switching, freeName(m.Home, m.Name, oldvault.Suffix)
		if err := m.save(); err != nil {
			return nil, err
		}
	}
	if runtime.GOOS == "windows" { // it renames no folder that has an open file
		p.release()
	}
	if err := m.exchangeNames(); err != nil {
		return nil, fmt.Errorf("switch this machine to the new vault: %w", err)
	}
	if undone = append(m.switchJobs(), m.switchTimers(ctx)...); ctx.Err() != nil {
		return nil, ctx.Err()
	}
	m.Stage, m.Switched = Moved, time.Now()
	return undone, m.save()
}

// noteMargin takes the first look at an old vault that is still needed, with which later looks compare. If it fails, the
// next status or check takes its place.
func (m *Move) noteMargin(ctx context.Context) {
	if m.Stage != Moved {
		return
	}
	filled, err := replica.Cached(m.Home, m.Name)
	if err != nil || !slices.ContainsFunc(oldvault.Behind(filled), func(left oldvault.Left) bool { return left.Vault == m.Old }) {
		return
	}
	old, err := replica.Open(ctx, m.Home, m.OldName, local.Options{Now: m.Options.Now, Book: m.Options.Book, Reads: true})
	if err != nil {
		return
	}
	defer old.Close()
	_, _ = oldvault.Look(ctx, ctx, old)
}

func (m *Move) exchangeNames() error {
	h := m.Home
	if has(h, m.Name, m.Old) {
		if err := errors.Join(m.copyAccessKeys(), h.SetAside(m.Name, true)); err != nil { // no job may take it under its next name
			return err
		}
		if err := h.Rename(m.Name, m.OldName); err != nil {
			return err
		}
	}
	if !has(h, m.Name, m.New) {
		if err := h.Rename(m.NewName, m.Name); err != nil {
			return err
		}
	}
	err := h.SetAside(m.Name, false)
	for _, name := range m.profiles() {
		err = errors.Join(err, h.SetAside(name, true))
	}
	return err
}

// copyAccessKeys gives the new vault the access keys, the tokens and their revocations, each from the first profile
// of the old one that has any.
func (m *Move) copyAccessKeys() error {
	tokenFile := func(name string) string { return accesskeys.TokenFile(m.Home.VaultDir(name)) }
	bookFile := func(name string) string { return accesskeys.BookFile(m.Home.VaultDir(name)) }
	for _, fileOf := range []func(string) string{bookFile, m.Home.AccessKeyFile, tokenFile} {
		for _, name := range m.profiles() {
			text, err := linkguard.ReadFile(fileOf(name))
			if errors.Is(err, fs.ErrNotExist) {
				continue
			}
			if err == nil {
				err = atomicfile.WriteOwned(fileOf(m.NewName), text, 0o600)
			}
			if err != nil {
				return err
			}
			break
		}
	}
	return nil
}

// switchJobs changes the jobs that name the old vault by its ID or by another profile, or the new one by its first name.
func (m *Move) switchJobs() (undone []string) {
	book, files := jobs.OpenBook(m.Home.Dir), []string{m.Jobs}
	for _, s := range book.Look(time.Now()) {
		if s.Vault == m.Old.String() || s.Vault == m.New.String() {
			files = append(files, s.File)
		}
	}
	slices.Sort(files)
	for _, file := range slices.Compact(files) {
		if err := m.switchFile(file); err != nil {
			undone = append(undone, fmt.Sprintf("the jobs in %s may still use the old vault; give each vault = %q (%v)", file, m.Name, err))
		}
	}
	return append(undone, m.switchRecords()...)
}

// switchRecords has what this machine has noted of the jobs and their alarms count for the new vault.
func (m *Move) switchRecords() (undone []string) {
	if err := jobs.OpenBook(m.Home.Dir).Move(m.Old.String(), m.New.String()); err != nil {
		undone = append(undone, fmt.Sprintf("status shows the jobs only after their next run: %v", err))
	}
	// With the record of what the routes were told, the new vault's next check ends the alarms that the move has answered.
	told := func(vault ident.CID) string { return string(news.Watched(m.Home, vault)) + "-told" }
	err := linkguard.Rename(told(m.Old), told(m.New))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		undone = append(undone, fmt.Sprintf("the routes will not hear that the old vault's alarms have ended: %v", err))
	}
	return undone
}

func (m *Move) switchFile(file string) error {
	if file == "" {
		return nil
	}
	d, err := jobs.OpenDraft(file)
	if err != nil {
		return err
	}
	d, changed, stale, err := d.WithVault(m.Name, func(ref string) bool {
		name, err := m.Home.Find(ref)
		if errors.Is(err, local.ErrAmbiguous) && ref != "" { // as an ID is, if the vault has several profiles
			return strings.HasPrefix(m.Old.Hex(), ref) || strings.HasPrefix(m.Old.String(), ref)
		}
		return ref == m.NewName || ref != "" && has(m.Home, name, m.Old)
	})
	if err == nil && changed {
		err = d.Save()
	}
	if err == nil && len(stale) > 0 {
		err = fmt.Errorf("not changed: %s", strings.Join(stale, ", "))
	}
	return err
}

// switchTimers changes the timers of watches and drills, whose names end with the beginning of the vault's ID.
func (m *Move) switchTimers(ctx context.Context) (undone []string) {
	const digits = 16
	dir, _ := filepath.Abs(m.Home.Dir) // without it no script is found
	old := m.Old.Hex()[:digits]
	texts := strings.NewReplacer(m.Old.String(), m.New.String(), old, m.New.Hex()[:digits])
	places(func(s timer.Scheduler, user bool) {
		for _, name := range s.Find(ctx, timer.Timer{Name: unitkind.Prefix, User: user, Dir: dir}) {
			if !strings.HasSuffix(name, "-"+old) {
				continue
			}
			if err := s.Rewrite(ctx, timer.Timer{Name: name, User: user, Dir: dir}, texts); err != nil {
				undone = append(undone, fmt.Sprintf("the timer %s is still that of the old vault; remove it, and install it again (%v)", name, err))
			}
		}
	})
	return undone
}
