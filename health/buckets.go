package health

import (
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/failure"
	"holdfast/vault/status"
)

// The remedies for writes that no commit has.
const (
	AwaitCommit  remedy.Kind = "await_commit"
	ServeWithout remedy.Kind = "serve_without"
)

// HintNewestKey is the step on a machine that has missed a change of the vault's key.
func HintNewestKey() remedy.Remedy {
	return remedy.Stepf("check on a device that has the vault's newest key, or recover the vault here again: %v", remedy.Command{"recover", "--name", "NAME", "--phrase-file", "FILE"})
}

func (f Facts) ofBuckets() []concern.Concern {
	c, ok := OfBuckets(f.Status.Buckets)
	if !ok {
		return nil
	}
	alarm := f.Status.Buckets.Alarm()
	c.Wait = waitIf(alarm == bucketview.Unchecked || alarm == bucketview.Thin && f.awaitsAnswers())
	return []concern.Concern{f.inOwnWords(c)}
}

// OfBuckets words the alarm of the buckets, if they have one.
func OfBuckets(b *bucketview.State) (c concern.Concern, ok bool) {
	c = critical(BucketsAlarm, "", "", Facts{}.PlanFor(status.Step{Kind: status.StepStartGateway})...)
	switch b.Alarm() {
	case bucketview.Unusable:
		c.Subject = "the buckets cannot be read: their newest commit was deleted, or is damaged"
		c = c.With(remedy.Stepf("%v shows whether it can be brought back", remedy.Command{"trash", "list"}))
	case bucketview.Unchecked:
		c.Subject, c.Next = "cannot check the buckets: "+failure.Shorten(prose.Gist(b.Err.Error()), 200), hintRetry
	case bucketview.Thin:
		c.Subject = "the newest writes to the buckets are not on enough operators that answer"
		switch {
		case b.Running && b.Restartable && len(b.Unheard) == 0:
			c = c.With(remedy.Remedy{Kind: AwaitCommit, Text: "give the gateway on " + b.Writer + " time to commit them; if this lasts, its log gives the reason"})
		case b.Running, !b.Restartable:
			c = c.With(remedy.Remedy{
				Kind: ServeWithout, Text: "bring back the nodes that are away; if one is gone for good and enough are left, stop the gateway, and add this flag to its command",
				Command: remedy.Command{"serve", "s3", "--without", "OPERATOR"},
			})
		}
	case bucketview.Old:
		c.Subject = prose.FormatSize(b.Uncommitted) +
			" written to the buckets has waited for a commit for more than a day, and is not audited"
		if b.Running {
			c = c.With(remedy.Remedy{Kind: AwaitCommit, Text: "see why the gateway on " + b.Writer + " cannot commit: its log gives the reason"})
		}
	}
	return c, c.Subject != ""
}
