package bucketcmd

import (
	"strings"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/gateway/bucketpast"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
)

// closedAccess returns nil if nothing stays closed.
func (r rewind) closedAccess(p bucketpast.Plan, dry bool) *messages.ClosedAccess {
	if !p.Closed.LimitsAccess() {
		return nil
	}
	c := &messages.ClosedAccess{Policy: p.Closed.Policy, Block: p.Closed.Block, ACL: p.Closed.ACL, Objects: p.Closed.Objects}
	c.Opens = p.Closed.Openings()
	if !dry || p.Empty() { // after an empty plan, no rewind follows that could print it
		c.Reopen = r.reopenCommand(p).String()
	}
	return c
}

func (r rewind) reopenCommand(p bucketpast.Plan) remedy.Remedy {
	r.Reopen = true
	r.MissingAt = undoTo(p)
	r.DropLocked = false
	r.Expose = false
	return r.again().WithIf(r.yes, "--yes").Step()
}

func (r rewind) printClosed(a *cli.App, p bucketpast.Plan, dry bool) {
	if p.Exposed > 0 && dry && !r.Expose {
		a.WarnAs(messages.WarnRewindLimited, "the bucket is more open than at that time, and %s would be too; close it first, or the rewind needs --allow-exposure",
			prose.Plural(int(p.Exposed), "object"))
	}
	c := r.closedAccess(p, dry)
	if c == nil {
		return
	}
	a.Annotatef("left closed, since a rewind opens nothing: %s\n", p.Closed.Parts())
	if c.Reopen != "" {
		a.Annotatef("--reopen opens all of that, also what you have closed on purpose:\n  %s\n", strings.Join(c.Opens, "\n  "))
		a.Annotatef("only if you want all of that%s: %s\n", prose.Mark(c.Objects > 0, " (add --dry-run --list to see the objects first)"), c.Reopen)
	}
}
