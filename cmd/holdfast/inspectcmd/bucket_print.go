package inspectcmd

import (
	"fmt"
	"time"

	"holdfast/bucket/changes"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
)

const sumColumns = "%9v  %9v  %9v  %7v  %s\n"

// changeReport prints the changes in a bucket, or their sums.
type changeReport struct {
	*cli.App
	bucketFlags
	since, until time.Time

	group  changes.Grouping // nil prints each change
	sums   changes.Sums
	total  changes.Sum
	headed bool
}

func (r *changeReport) add(c changes.Change) error {
	if r.oneKey() && c.Key != r.below {
		return nil
	}
	if r.total.Add(c); r.group != nil {
		r.sums.Add(r.group(c), c)
		return nil
	}
	r.printHead()
	r.Report(bucketChangeMessage{r.name, c.Key, string(c.Kind), c.Bytes, cli.TimeIfSet(c.Time), c.Author.ID, c.Author.Name}, func() {
		switch {
		case r.csv:
			r.Printf("%s,%s,%s,%d,%s,%s,%s\n", cli.TextCell(r.name), cli.TextCell(c.Key), c.Kind, c.Bytes,
				timeCell(c.Time), cli.TextCell(c.Author.ID), cli.TextCell(c.Author.Name))
		case c.Time.IsZero():
			r.Printf("%-25s  %-8s  %s\n", "-", c.Kind, c.Key)
		default:
			r.Printf("%s  %-8s  %s  by %s\n", typed.FormatTime(c.Time), c.Kind, c.Key, gateways.AuthorText(c.Author))
		}
	})
	return nil
}

func timeCell(t time.Time) string {
	return prose.Mark(!t.IsZero(), t.Local().Format("2006-01-02T15:04:05.000Z07:00"))
}

// printHead does so once. Excel reads UTF-8 only after a byte order mark.
func (r *changeReport) printHead() {
	switch {
	case r.headed:
	case r.csv && r.group == nil:
		r.Annotatef("\uFEFFbucket,key,change,bytes,time,access_key_id,access_key_name\n")
	case r.csv:
		r.Annotatef("\uFEFFbucket,prefix,access_key_id,access_key_name,period,added,replaced,deleted,others,first,last\n")
	case r.by == "prefix":
		r.Annotatef(sumColumns, "ADDED", "REPLACED", "DELETED", "OTHERS", "PREFIX")
	case r.group != nil && r.by != "key":
		r.Annotatef(sumColumns, "ADDED", "REPLACED", "DELETED", "OTHERS", "FROM")
	}
	r.headed = true
}

func (r *changeReport) printSums() {
	r.printHead()
	for _, s := range r.sums.Sorted() {
		r.Report(bucketChangeSumMessage{r.name, s.Prefix, s.Author.ID, s.Author.Name, cli.TimeIfSet(s.Period), countsOf(*s)}, func() {
			switch {
			case r.csv:
				r.Printf("%s,%s,%s,%s,%s,%d,%d,%d,%d,%s,%s\n", cli.TextCell(r.name), cli.TextCell(s.Prefix), cli.TextCell(s.Author.ID), cli.TextCell(s.Author.Name),
					timeCell(s.Period), s.Added, s.Replaced, s.Deleted, s.Others, timeCell(s.First), timeCell(s.Last))
			case r.by == "key": // the ID of a derived key fills a line
				r.Printf("%s%s\n", gateways.AuthorText(s.Author), prose.Mark(s.Author.Name != "", ", with the ID "+s.Author.ID))
				r.Printf("  %s\n  from %s to %s\n", countsText(*s), typed.FormatTime(s.First), typed.FormatTime(s.Last))
			case r.by == "prefix":
				r.Printf(sumColumns, s.Added, s.Replaced, s.Deleted, s.Others, r.name+"/"+s.Prefix)
			default:
				r.Printf(sumColumns, s.Added, s.Replaced, s.Deleted, s.Others, typed.FormatTime(s.Period))
			}
		})
	}
}

func countsText(s changes.Sum) string {
	return fmt.Sprintf("%d added, %d replaced, %d deleted", s.Added, s.Replaced, s.Deleted) +
		prose.Mark(s.Others > 0, ", "+prose.Plural(int(s.Others), "other change"))
}

func (r *changeReport) conclude(known changes.Coverage) {
	since, until := r.since.Truncate(time.Second), r.until.Truncate(time.Second)
	r.Record(bucketChangesMessage{r.name, r.below, cli.Time(since), cli.Time(until), countsOf(r.total), known.Complete})
	r.Say("%s from %s to %s", countsText(r.total), typed.FormatTime(r.since), typed.FormatTime(r.until))
	if r.oneKey() && r.total == (changes.Sum{}) {
		r.Warn("%q was taken as one key; a prefix ends in a slash", r.below)
	}
	if r.by == "key" {
		r.Say("the gateway records the keys; a hostile gateway can lie about them")
	}
}
