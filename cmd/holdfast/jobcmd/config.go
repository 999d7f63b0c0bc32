package jobcmd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/app/jobrun"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

const configHelp = `holdfast.toml describes backups as named jobs. Only run, config, schedule and doctor read the
jobs; watch and drill read [notify].

  [notify]
  mail = "anna@example.org"

  [jobs.shop]
  paths = ["/srv/shop"]
  exclude = ["*.tmp"]
  schedule = "daily 03:30"
  keep = { daily = 7, monthly = 12, hold = true }

A job has paths, or a command (a list of words) with stdin-name.
%s

schedule takes times such as "mon-fri 03:30, 15:30", a cron expression, or a list of these.
keep has forget's rules without "keep-", and hold. log has client, folder, key-file and every,
for the log of a database; setup --continuous writes it. notify has the route flags of watch,
and in a job ping-start, ping-success and ping-failure. vault, host, timeout, retry-lock, the
limits and notify may also stand at the top, for all jobs. Relative paths begin at the file's folder.`

func (w Work) ConfigCommand(a *cli.App) *cobra.Command {
	c := cli.Group(&cobra.Command{
		Use: "config", Short: "show, check and change the jobs of holdfast.toml",
		Long:    fmt.Sprintf(configHelp, prose.Wrap("Its keys: "+strings.Join(jobs.PlainKeys(), ", ")+".", 100)),
		Example: "  holdfast config check\n  holdfast config show --origin",
	})
	unattended.ConfigFlag(c.PersistentFlags(), new(string))
	c.AddCommand(configShow(a), w.configCheck(a), w.configChange(a))
	return c
}

// FindJobs returns the file of jobs that a command names.
func FindJobs(c *cobra.Command) (unattended.JobFiles, error) {
	return unattended.FindJobs(c.Flag("config").Value.String())
}

func absent(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// withJobs makes a verb of a function on the jobs that the arguments name, or on all.
func withJobs(a *cli.App, do func(*cobra.Command, jobs.Book, []jobs.Job) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, names []string) error {
		f, err := FindJobs(c)
		if err != nil {
			return err
		}
		all, err := jobrun.Load(f.Config, names)
		if err != nil {
			return err
		}
		return a.Written(do(c, f.Book, all), remedy.Stepf("free some space and run the command again"))
	}
}

// override puts the environment above the file, and flags above both.
func override(a *cli.App, j jobs.Job, flags map[string]string) {
	if env, own := os.Getenv(cli.EnvVault), j.Value("vault"); env != "" && own != "" && env != own && a.Vault == "" {
		a.Warn("job %s: %s=%s replaces the vault %s of the file", j.Name, cli.EnvVault, env, own)
	}
	j.Override("vault", os.Getenv(cli.EnvVault), "environment: "+cli.EnvVault)
	for name, value := range flags {
		j.Override(name, value, "flag: --"+name)
	}
}

// overridesOf returns the values of the given flags that replace a job's keys, by the keys' names.
func overridesOf(a *cli.App, c *cobra.Command) map[string]string {
	given := map[string]string{}
	for name, value := range map[string]string{
		"vault": a.Vault, "retry-lock": a.Wait.String(), "limit-upload": fmt.Sprintf("%dB", a.Up), "limit-download": fmt.Sprintf("%dB", a.Down),
	} {
		if c.Flags().Changed(name) {
			given[name] = value
		}
	}
	if f := c.Flag("allow-empty"); f != nil && f.Changed {
		given[f.Name] = f.Value.String()
	}
	return given
}

func configShow(a *cli.App) *cobra.Command {
	var origin bool
	c := &cobra.Command{
		Use: "show [JOB...]", Short: "print the settings with which jobs run", Example: "  holdfast config show shop --origin",
		Long: "A flag goes before the environment, the job, the top of the file and the default, in this order.\n" +
			"Of a URL only the host is printed.",
		RunE: withJobs(a, func(c *cobra.Command, _ jobs.Book, all []jobs.Job) error {
			for _, j := range all {
				override(a, j, overridesOf(a, c))
				printJobSettings(a, j, origin)
			}
			return nil
		}),
	}
	c.Flags().BoolVar(&origin, "origin", false, "show where each value comes from")
	a.LineFlags(c)
	return c
}

// settingMessage is printed by config show for each setting of each job.
type settingMessage struct {
	Job    string `json:"job"`
	Key    string `json:"key"`    // the setting's name
	Value  any    `json:"value"`  // a boolean, a string or a list of strings
	Origin string `json:"origin"` // the flag, variable or place in the file; or "default"
}

func (settingMessage) MessageType() string { return "setting" }

func printJobSettings(a *cli.App, j jobs.Job, origin bool) {
	a.Annotatef("[jobs.%s]\n", j.Name)
	for _, s := range j.Settings() {
		line := s.Key() + " = " + settingText(s.Shown())
		a.Report(settingMessage{j.Name, s.Key(), s.Shown(), s.Origin}, func() {
			if origin {
				a.Printf("%-44s # %s\n", line, s.Origin)
			} else {
				a.Printf("%s\n", line)
			}
		})
	}
}

func settingText(value any) string {
	list, ok := value.([]string)
	if !ok {
		return fmt.Sprintf("%#v", value)
	}
	for i := range list {
		list[i] = strconv.Quote(list[i])
	}
	return "[" + strings.Join(list, ", ") + "]"
}

func jobProfile(j jobs.Job) (local.Profile, error) {
	h, err := cli.Home()
	if err != nil {
		return local.Profile{}, err
	}
	return jobrun.ProfileOf(h, j)
}

func jobSetup(j jobs.Job) jobs.Setup {
	h, _ := cli.Home() // the jobs were found there
	return jobrun.SetupOf(h, j)
}
