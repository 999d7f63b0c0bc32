package web

import (
	"slices"
	"strconv"
	"strings"

	"holdfast/app/messages"
)

// defaultHour is when the page proposes to back up.
const defaultHour = "03:30"

// answers are what the owner has told the page. They hold no secret, and become the flags of holdfast setup.
type answers struct {
	Paths     []string
	Exclude   []string
	Name      string
	Guardians []string
	Threshold string
	Operators []string // keys
	Few       bool
	Logs      bool // every second of the databases is kept
	Times     []messages.WaitingTime
	Hour      string // of the daily backup; empty for no schedule

	Monthly, Yearly string // the counts of the long past; empty for the defaults

	Mail, SMTP, SMTPUser, PasswordFile string
}

// Has reports whether an operator was confirmed.
func (a answers) Has(key string) bool { return slices.Contains(a.Operators, key) }

func (a answers) args(more ...string) []string {
	args := append([]string{"setup", "--yes"}, more...)
	flag := func(name, value string) {
		if value != "" {
			args = append(args, "--"+name+"="+value)
		}
	}
	flag("name", a.Name)
	for _, pattern := range a.Exclude {
		flag("exclude", pattern)
	}
	for _, name := range a.Guardians {
		flag("guardian", listItem(name))
	}
	if len(a.Guardians) > 0 {
		flag("threshold", a.Threshold)
	}
	for _, key := range a.Operators {
		flag("operator", key)
	}
	if a.Few {
		args = append(args, "--allow-few-operators")
	}
	if a.Logs {
		args = append(args, "--continuous")
	}
	for _, t := range a.Times {
		flag(t.Flag, t.Value)
	}
	flag("keep-monthly", a.Monthly)
	flag("keep-yearly", a.Yearly)
	if a.Hour == "" {
		args = append(args, "--no-schedule")
	} else {
		flag("schedule", "daily "+a.Hour)
	}
	flag("mail", a.Mail)
	flag("smtp", a.SMTP)
	flag("smtp-user", a.SMTPUser)
	flag("smtp-password-file", a.PasswordFile)
	return slices.Concat(args, []string{"--"}, a.Paths)
}

// listItem quotes the value of a flag that is a list with commas.
func listItem(value string) string { return `"` + strings.ReplaceAll(value, `"`, `""`) + `"` }

// daysOf is a waiting time as the page asks for it.
func daysOf(seconds int64) string { return strconv.FormatInt(seconds/86400, 10) }

// purposeOf says what a waiting time does.
func purposeOf(t messages.WaitingTime) phrase {
	return say("time_" + strings.ReplaceAll(t.Flag, "-", "_"))
}

// setupFields names the fields of pages/setup.html for a refusal. Those that the page fills in are choices here, so
// only their flag names them.
func setupFields() (f form) {
	for _, field := range [][2]string{
		{"listen", "join_listen"}, {"paths", "step_folders"}, {"exclude", "exclude"}, {"name", "folders_name"},
		{"mail", "daily_mail"}, {"smtp", "daily_smtp"}, {"smtp-user", "daily_user"},
	} {
		f.Fields = append(f.Fields, input{Name: field[0], Label: say(field[1])})
	}
	f.Fields = append(f.Fields, input{Name: "password-file", Label: say("daily_password")}.forFlag("smtp-password-file"))
	for _, field := range [][2]string{
		{"offer", "join_offer"}, {"schedule", "daily_hour"}, {"allow-few-operators", "choose_few"},
		{"retention", "time_retention"}, {"cooling-off", "time_cooling_off"}, {"trash", "time_trash"}, {"expiry-after", "time_expiry_after"},
		{"keep-monthly", "rule_keep_monthly"}, {"keep-yearly", "rule_keep_yearly"},
	} {
		f.Fields = append(f.Fields, input{Kind: inputCheck, Name: field[0], Label: say(field[1])})
	}
	return f
}
