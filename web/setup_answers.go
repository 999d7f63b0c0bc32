package web

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"holdfast/vault/deletion/longpast"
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
	Times     []waitingTime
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

// setupPlan has the fields of setup_plan that the page shows: see docs/reference/json.md.
type setupPlan struct {
	Name     string    `json:"name"`
	Paths    []string  `json:"paths"`
	NewVault *newVault `json:"new_vault"`
}

type newVault struct {
	Operators []struct {
		Name        string `json:"name"`
		Key         string `json:"key"`
		Fingerprint string `json:"fingerprint"`
		InvitedBy   string `json:"invited_by"`
		Own         bool   `json:"own"`
		Chosen      bool   `json:"chosen"`
		Obstacle    string `json:"obstacle"`
		Why         string `json:"why"`
	} `json:"operators"`
	Enough      bool          `json:"enough"`
	Warning     string        `json:"warning"`
	MayBeLost   int           `json:"may_be_lost"`
	MayBeDown   int           `json:"may_be_down"`
	Relay       string        `json:"only_relay"`
	Replaceable int           `json:"replaceable"`
	Threshold   int           `json:"threshold"`
	Times       []waitingTime `json:"times"`
	LongPast    longpast.Rule `json:"long_past"`
	Guardians   []struct {
		Name string `json:"name"`
	} `json:"guardians"`
}

type waitingTime struct {
	Flag    string `json:"flag"`
	Value   string `json:"value"`
	Seconds int64  `json:"seconds"`
}

// Days is the time as the page asks for it.
func (t waitingTime) Days() string { return strconv.FormatInt(t.Seconds/86400, 10) }

// Meaning says what the time does.
func (t waitingTime) Meaning() phrase { return say("time_" + strings.ReplaceAll(t.Flag, "-", "_")) }

// setupEnd has the fields of the message setup that the page shows.
type setupEnd struct {
	Name     string `json:"name"`
	Complete bool   `json:"complete"`
	Saved    bool   `json:"saved"`
	Todo     []todo `json:"todo"`
}

type todo struct {
	Kind    string   `json:"kind"`
	Message string   `json:"message"`
	Items   []string `json:"items"`
}

// decoded returns the last message of a type that a command has printed; nil if there is none.
func decoded[T any](heard transcript, messageType string) *T {
	var message T
	if json.Unmarshal(heard[messageType], &message) != nil {
		return nil
	}
	return &message
}
