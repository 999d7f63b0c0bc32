//go:build slow

package web

import (
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"holdfast/app/messages"
)

// standIn makes the program a script that notes its arguments and input, and then runs some commands.
func (m *machine) standIn(commands string) *machine {
	if runtime.GOOS == "windows" {
		m.t.Skip("the program is a shell script")
	}
	m.cfg.Program = filepath.Join(m.cfg.Home.Dir, "program")
	m.write("program", "#!/bin/sh\necho \"$@\" >\"$0.args\"\ncat >\"$0.input\"\n"+commands+"\n")
	if err := os.Chmod(m.cfg.Program, 0o700); err != nil {
		m.t.Fatal(err)
	}
	return m
}

func TestRecoveryIsHonestAndKeepsTheWordsSecret(t *testing.T) {
	const words = "abandon ability able"
	found := func(freshness string) string {
		return `echo '{"message_type":"recover","name":"shop","freshness":"` + freshness + `"}';`
	}
	fails := func(name string) string {
		return `echo '{"message_type":"exit_error","message":"why","error":{"code":"` + name + `"}}' >&2; exit 1`
	}
	for _, c := range [][3]string{
		{found("proven"), "good", "are back"},
		{found("unknown") + `echo '{"message_type":"warning","kind":"newer_backups","message":"too few"}' >&2`, "watch", "Newer backups may exist"},
		{found("proven") + `echo '{"message_type":"warning","kind":"no_quorum","message":"too few"}' >&2`, "watch", "takes no backups"},
		{found("proven") + fails("E_SOURCE_UNREAD"), "watch", "Not everything"},
		{found("proven") + fails("E_DATA_LOST"), "bad", "their data is gone from this vault"},
		{found("proven") + fails("E_DATA_OUT_OF_REACH"), "bad", "out of reach now"},
		{found("proven") + "exit 137", "bad", "may be incomplete"},
		{fails("E_WRONG_PHRASE"), "bad", "Check each word"},
	} {
		m := newMachine(t, nil).standIn(c[0]).serve()
		m.ask("POST", m.url+"recover", url.Values{"kit": {words}, "target": {t.TempDir()}})
		body := m.until("recover", c[2])
		if !strings.Contains(body, "outcome "+c[1]) || strings.Contains(body, "abandon") {
			t.Errorf("%s:\n%s", c[0], body)
		}
		if keepsWords := strings.Contains(body, `name="kit"`); keepsWords != (c[1] == "bad") {
			t.Errorf("%s: the field of the words stays: %t", c[0], keepsWords)
		}
		args, _ := os.ReadFile(m.cfg.Program + ".args")
		if input, _ := os.ReadFile(m.cfg.Program + ".input"); string(input) != words || strings.Contains(string(args), "abandon") {
			t.Errorf("arguments %q, input %q", args, input)
		}
	}
}

func TestRecoveryLeadsToOwnDisksAndToACopy(t *testing.T) {
	m := newMachine(t, nil).standIn(prints(`{"message_type":"recover","name":"shop","freshness":"proven"}`)).serve()
	m.until("recover", "--offsite")
	m.ask("POST", m.url+"recover", url.Values{"kit": {someWords}, "disks": {"/mnt/a\r\n\"/mnt/b\"\r\n"}, "target": {"/back"}})
	m.until("recover", "are back")
	m.ran("recover --target=/back --phrase-file=- --store=/mnt/a --store=/mnt/b")
}

func TestBadInputStartsNothing(t *testing.T) {
	for _, c := range []struct {
		step             setupStep
		page, to, refuse string
		form             url.Values
	}{
		{"", "guard", "guard", "not one whole line", url.Values{"line": {"hello"}}},
		{"", "setup", "setup/invitation", "not one whole line", url.Values{"line": {"hello"}}},
		{stepFolders, "setup", "setup/folders", "whole path", url.Values{"paths": {"--no-guardians"}}},
		{"", "recover", "recover/line", "not one whole line", nil},
		{"", "recover", "recover/guardians", "More guardians", url.Values{"target": {t.TempDir()}}},
		{"", "recover", "recover", "Type the whole path", url.Values{"kit": {"abandon"}, "target": {"here"}}},
		{"", "recover", "recover", "Type the whole path", url.Values{"kit": {"abandon"}, "disks": {"abandon ability"}, "target": {t.TempDir()}}},
		{"", "recover", "recover", "a file that exists", url.Values{"file": {"abandon ability"}, "target": {t.TempDir()}}},
		{stepOperators, "setup", "setup/operators", "Tick the operators", url.Values{"operator": {"not offered"}}},
	} {
		m := newMachine(t, nil).standIn("")
		m.wizard.set(wizardState{Step: c.step, Plan: &messages.SetupPlan{NewVault: &messages.NewVault{}}})
		m.serve().ask("POST", m.url+c.to, c.form)
		m.until(c.page, c.refuse)
		if _, err := os.Stat(m.cfg.Program + ".args"); err == nil {
			t.Errorf("%s has started the program", c.to)
		}
	}
}

func TestTheReviewAsksToKeepEverySecond(t *testing.T) {
	m := newMachine(t, nil).standIn(prints(`{"message_type":"setup","name":"shop","complete":true}`))
	m.wizard.set(wizardState{Step: stepReview, Answers: answers{Paths: []string{"/srv"}, Hour: "03:30"}, Plan: &messages.SetupPlan{
		Servers: []messages.DatabaseServer{
			{Log: &messages.LogOffer{Server: "PostgreSQL", Bytes: 24e9, KeepMiB: 1024, Notes: []string{"unlogged: shop.carts"}}},
			{Log: &messages.LogOffer{Server: "MariaDB", Refusal: "it writes no binary log"}},
		},
	}})
	review := m.serve().until("setup", `name="continuous"`)
	for _, want := range []string{"Keep every second of", "wal_keep_size", "shop.carts", "it writes no binary log"} {
		if !strings.Contains(review, want) {
			t.Errorf("the review lacks %q", want)
		}
	}
	m.ask("POST", m.url+"setup/run", url.Values{"continuous": {"yes"}})
	m.until("setup", "Your files are backed up")
	m.ran("setup --yes --config=DIR/holdfast.toml --language=en --continuous --schedule=daily 03:30 -- /srv")
}
