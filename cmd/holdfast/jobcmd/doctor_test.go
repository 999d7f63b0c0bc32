//go:build slow

package jobcmd

import (
	"testing"
	"time"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/health"
	"holdfast/ledger"
	"holdfast/node"
	"holdfast/p2p/poll"
	"holdfast/vault/status"
)

func TestDoctorGivesEachProblemANextStep(t *testing.T) {
	for i, c := range []struct {
		want  node.Result
		check func(*examination)
	}{
		{node.Dubious, func(e *examination) { e.clock(time.Hour) }},
		{node.Dubious, func(e *examination) { e.clock(-time.Hour) }},
		{node.Dubious, func(e *examination) { e.grant(ledger.Grant{Expires: 1000}, time.Unix(0, 0)) }},
		{node.Dubious, func(e *examination) {
			e.room(health.Facts{Status: status.Status{Capacity: status.Capacity{Known: true, Used: 99, Bytes: 1}}})
		}},
		{node.Skipped, func(e *examination) { e.room(health.Facts{}) }},
		{node.Dubious, func(e *examination) { e.members(poll.Standing{Members: 4, Answers: 3}, 3) }},
		{node.Bad, func(e *examination) { e.members(poll.Standing{Members: 4, Answers: 2}, 3) }},
		{node.Bad, func(e *examination) { e.members(poll.Standing{Members: 4, Answers: 4, Older: []string{"lane"}}, 3) }},
	} {
		a, _, _ := clitest.New()
		e := &examination{a: a}
		c.check(e)
		if f := e.found[0]; f.Result != c.want || f.Hint == "" || (e.end() != nil) != (c.want == node.Bad) {
			t.Errorf("case %d: %+v", i, f)
		}
	}
}
