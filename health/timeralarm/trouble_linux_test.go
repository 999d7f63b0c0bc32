package timeralarm

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/internal/system/timer"
	"holdfast/internal/unitkind"
	"holdfast/vault/jobs"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestOneCauseIsOneConcernOfItsOwnHome(t *testing.T) {
	dir, home, other := t.TempDir(), t.TempDir(), t.TempDir()
	program := filepath.Join(dir, "holdfast")
	for _, name := range []string{"systemctl", "loginctl", "holdfast"} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"), 0o700))
	}
	for _, name := range []string{"PATH", "HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME"} {
		t.Setenv(name, dir)
	}
	daily, err := jobs.ParseSchedule("daily 03:30")
	must(t, err)
	install := func(name, home string) timer.Timer {
		one := timer.Timer{Name: name, User: true, Dir: home, At: daily.Calendar(), Args: []string{program, "run"}, Env: []string{"HOLDFAST_HOME=" + home}}
		must(t, timer.Systemd.Install(t.Context(), one))
		return one
	}
	want := func(texts ...string) {
		t.Helper()
		var got []string
		for _, trouble := range Find(t.Context(), home) {
			got = append(got, trouble.Concern().String())
		}
		if !slices.Equal(got, texts) {
			t.Errorf("got %q, want %q", got, texts)
		}
	}
	job, check := install(unitkind.Job.Name("")+"my-shop-aaaaaa", home), install(unitkind.Check.Name("")+"aaaaaa", home)
	install(unitkind.Drill.Name("")+"1", home)
	install(unitkind.Watch.Name("")+"1", other)
	must(t, timer.Systemd.InstallService(t.Context(), timer.Service{Name: unitkind.Store.Name("") + "1", User: true, Args: job.Args, Env: job.Env}))
	book := jobs.OpenBook(home)
	must(t, book.SetTimer("my-shop", jobs.Timer{Schedule: daily, Scheduler: "systemd", User: true}))
	must(t, book.SetTimer("by-hand", jobs.Timer{Schedule: daily, Scheduler: "none"}))
	want()

	must(t, os.Rename(program, program+".new"))
	want("the drill, job my-shop, the hourly check and the store's service will not start: the program " + program + " is gone; next: " + RepairCommand().String())
	for _, u := range Installed(home) {
		must(t, u.Repair(t.Context(), program+".new"))
	}
	want()
	if len(Find(t.Context(), other)) != 1 {
		t.Error("the other home's watch was changed")
	}

	must(t, timer.Systemd.Remove(t.Context(), check))
	want("the hourly check will not start: systemd has no entry; next: holdfast schedule install")
	must(t, timer.Systemd.Remove(t.Context(), job))
	must(t, book.SetSetup("my-shop", jobs.Setup{File: "/etc/shop.toml"}))
	want("job my-shop and the hourly check will not start: systemd has no entry; next: holdfast schedule install --config /etc/shop.toml")
}
