package bucketcmd

import (
	"context"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/prefixquota"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
)

// prefixQuotaMessage is printed by bucket quota for a prefix. With --each-prefix it is printed for the default, and for each exception.
type prefixQuotaMessage struct {
	Bucket    string `json:"bucket"`
	Prefix    string `json:"prefix"`         // empty for the default
	Limit     *int64 `json:"limit,omitzero"` // in bytes; absent without a quota
	Used      *int64 `json:"used,omitzero"`  // only for a prefix that was named
	Exception bool   `json:"exception"`      // the default does not apply
}

func (prefixQuotaMessage) MessageType() string { return "bucket_prefix_quota" }

// prefixQuota shows a limit, or sets it if a size is given.
func prefixQuota(ctx context.Context, a *cli.App, p prefixquota.Place, size []string) (err error) {
	if bucket.Internal(p.Bucket) || p.Prefix != bucket.TopPrefix(p.Prefix) {
		return exit.Usagef("only an S3 bucket and its top-level prefixes, such as shops/12/, can have a quota")
	}
	l := prefixquota.Limit{Place: p}
	task := gateway.ShowPrefixQuota()
	if len(size) > 0 {
		task = gateway.SetPrefixQuota()
		if l.Bytes, err = parsePrefixLimit(size[0], p.Prefix != ""); err != nil {
			return err
		}
	}
	return gateways.With(ctx, a, task.Writes, func(client *gateway.Client) error {
		q, err := task.Do(ctx, client, l, gateway.Streams{})
		if err == nil {
			printPrefixQuotas(a, p, q)
		}
		return err
	})
}

func parsePrefixLimit(text string, exception bool) (int64, error) {
	switch none := strings.EqualFold(text, "none"); {
	case none && exception:
		return prefixquota.Unlimited, nil
	case none, exception && strings.EqualFold(text, "default"):
		return prefixquota.Unset, nil
	}
	size, err := typed.ParseSize(text)
	if err != nil {
		return 0, exit.Usagef("%w; none means no quota%s", err, prose.Mark(exception, ", and default ends an exception"))
	}
	return int64(size), nil
}

func printPrefixQuotas(a *cli.App, p prefixquota.Place, q gateway.PrefixQuotas) {
	if p.Prefix != "" {
		prefixQuotaMessage{p.Bucket, p.Prefix, ifLimited(q.Limit), &q.Used, len(q.Exceptions) > 0}.show(a)
		return
	}
	prefixQuotaMessage{Bucket: p.Bucket, Limit: ifLimited(q.Limit)}.show(a)
	for _, l := range q.Exceptions {
		prefixQuotaMessage{Bucket: p.Bucket, Prefix: l.Prefix, Limit: ifLimited(l.Bytes), Exception: true}.show(a)
	}
}

func ifLimited(limit int64) *int64 {
	if limit == prefixquota.Unlimited {
		return nil
	}
	return &limit
}

func (m prefixQuotaMessage) show(a *cli.App) {
	quota := "no quota"
	if m.Limit != nil {
		quota = "a quota of " + prose.FormatSize(*m.Limit)
	}
	quota += prose.Mark(m.Exception, ", as an exception")
	place := visible.Text(m.Bucket + "/" + m.Prefix)
	a.Report(m, func() {
		switch {
		case m.Prefix == "":
			a.Printf("each top-level prefix of bucket %s has %s\n", m.Bucket, quota)
		case m.Used == nil:
			a.Printf("%s has %s\n", place, quota)
		default:
			a.Printf("%s uses %s and has %s\n", place, prose.FormatSize(*m.Used), quota)
		}
	})
}

// mentionPrefixQuotas says nothing if the gateway is of a release without them.
func mentionPrefixQuotas(ctx context.Context, a *cli.App, client *gateway.Client, name string) {
	q, err := gateway.ShowPrefixQuota().Do(ctx, client, prefixquota.Limit{Place: prefixquota.Place{Bucket: name}}, gateway.Streams{})
	if err == nil && (q.Limit != prefixquota.Unlimited || len(q.Exceptions) > 0) {
		a.Say("its prefixes have quotas: %v", remedy.Command{"bucket", "quota", name, "--each-prefix"})
	}
}
