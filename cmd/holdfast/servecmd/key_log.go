package servecmd

import (
	"context"
	"errors"
	"net/url"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/bucket/accesskeys"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/gateway/logbucket"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/webpage"
	"holdfast/offsite/remote"
	"holdfast/snapshot/dblog"
)

// logKeyMessage is printed by s3 key add --for-log.
type logKeyMessage struct {
	Database string `json:"database"` // also the name of the access key
	Bucket   string `json:"bucket"`
	KeyFile  string `json:"key_file"` // the content of the file for setup --log-key-file; it has the secret
}

func (logKeyMessage) MessageType() string { return "log_key_added" }

// logKeyFlags are those of key add --for-log.
type logKeyFlags struct {
	isAsked         bool
	endpoint, quota string
}

func (f *logKeyFlags) add(c *cobra.Command) {
	c.Flags().BoolVar(&f.isAsked, "for-log", false, "make the bucket for the log of the database NAME, and print the file of a key that may only write there")
	c.Flags().StringVar(&f.endpoint, "endpoint", "", "with --for-log: the gateway's `URL` for the database's machine (default: that of the running gateway)")
	cli.SizeFlag(c.Flags(), &f.quota, "quota", "", "with --for-log: the bucket's quota, which must hold four days of log (default 16GiB)")
}

// request checks the flags and the name.
func (f *logKeyFlags) request(c *cobra.Command, name string) (gateway.LogRequest, error) {
	r := gateway.LogRequest{Database: name, Endpoint: f.endpoint}
	for _, flag := range []string{"allow", "create-buckets", "id", "secret-file"} {
		if c.Flags().Changed(flag) {
			return r, exit.Usagef("--for-log and --%s cannot be used together", flag)
		}
	}
	if err := dblog.CheckName(name); err != nil {
		return r, exit.UsageError(err)
	}
	if f.endpoint != "" {
		if err := logbucket.CheckEndpoint(f.endpoint); err != nil {
			return r, exit.BadValue("endpoint", err)
		}
	}
	if f.quota != "" {
		size, _ := typed.ParseSize(f.quota) // the flag has checked it
		if size == 0 {
			return r, exit.BadValuef("quota", "no record fits a quota of %s; give a size such as 50GB", f.quota)
		}
		r.Quota = int64(size)
	}
	return r, nil
}

// addLogKey prints only the key file on standard output.
func addLogKey(ctx context.Context, a *cli.App, r gateway.LogRequest) error {
	config, err := gateways.Config(a)
	if err != nil {
		return err
	}
	authority, err := remote.NamedAuthority(os.Getenv)
	if err != nil {
		return exit.UsageError(err)
	}
	remove := remedy.Command{"s3", "key", "remove", r.Database}
	k, err := gateway.AddLog(ctx, config, r)
	if errors.Is(err, accesskeys.ErrExists) {
		return exit.WithRemedy(err, exit.Usage, remedy.Stepf("for a new secret, remove that key and run this command again; the log stays: %v", remove))
	}
	if err != nil {
		return gateways.ExplainTask(explainKeys(err))
	}
	at, err := url.Parse(k.Endpoint)
	if err != nil {
		return err
	}
	if at.Scheme == "https" {
		k.Authority = string(authority)
	}
	text := string(k.Text())
	a.Report(logKeyMessage{r.Database, k.Bucket, text}, func() {
		for line := range strings.Lines(text) {
			a.Printf("%s\n", strings.TrimSuffix(line, "\n"))
		}
	})
	if err := a.Written(nil, remedy.Stepf("free disk space, remove the key and add it again: %v", remove)); err != nil {
		return err
	}
	if r.Endpoint == "" && webpage.IsLoopback(at.Host) {
		a.Warn("only this machine can reach %s; for a database elsewhere, change the file's endpoint to the gateway's URL", k.Endpoint)
	}
	a.Say("the bucket %s is ready; the gateway raises an alarm whenever it gets no record for five minutes", k.Bucket)
	a.Say("next: save the output as a private file on the database's machine, and run there: %v",
		remedy.Command{"setup", "--continuous", "--log-key-file", "FILE"})
	return nil
}
