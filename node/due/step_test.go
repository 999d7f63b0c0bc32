package due_test

import (
	"slices"
	"strings"
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/due"
	"holdfast/p2p/followrpc"
)

var (
	bakery  = ledgertest.NewMember("bakery").Server()
	florist = ledgertest.NewMember("florist").Server()
	toys    = ledgertest.NewMember("toys").Server()
	books   = ledgertest.NewMember("books").Server()
	servers = []ledger.Server{bakery, florist, toys, books}
)

func replacing(out ledger.Server, obstacle ledger.ObstacleKind) followrpc.DueStep {
	return followrpc.DueStep{Kind: ledger.StepReplace, Operator: out.Operator, Obstacle: obstacle, Vaults: 1}
}

func tells(by ledger.Server, steps ...followrpc.DueStep) due.Told {
	return due.Told{Operator: by.Operator, Steps: steps}
}

func TestOneOperatorSpeaksOnlyForItself(t *testing.T) {
	held, free := replacing(toys, ledger.AwaitsTrash), replacing(toys, "")
	for name, c := range map[string]struct {
		told []due.Told
		want []followrpc.DueStep
	}{
		"of another":         {[]due.Told{tells(bakery, held)}, nil},
		"with two servers":   {[]due.Told{tells(bakery, held), tells(bakery, held)}, nil},
		"of itself":          {[]due.Told{tells(toys, held)}, []followrpc.DueStep{held}},
		"two agree":          {[]due.Told{tells(bakery, held), tells(florist, held)}, []followrpc.DueStep{held}},
		"two know no reason": {[]due.Told{tells(bakery, free), tells(florist, free), tells(toys, held)}, []followrpc.DueStep{held}},
	} {
		var got []followrpc.DueStep
		for _, s := range due.Agreed(c.told, servers) {
			got = append(got, s.DueStep)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestSentenceNamesTheObstacleAndWhatHelps(t *testing.T) {
	for obstacle, want := range map[ledger.ObstacleKind]string{
		ledger.AwaitsZone:      "from another zone than that of books, and the others admit it: holdfast network invite NAME",
		ledger.AwaitsCandidate: "ask books to look at its node with holdfast node status, or invite another newcomer: holdfast network invite NAME",
		ledger.AwaitsTrash:     "waits for a deletion in the trash until 2027-01-01 12:00:00 UTC",
		"of a later release":   "the change has to wait",
	} {
		step := replacing(toys, obstacle)
		step.By = books.Operator
		step.Until = ledger.Millis(ledgertest.Start())
		got := due.Named(step, servers).Sentence().String()
		if !strings.HasPrefix(got, "toys is to give up its vote; ") || !strings.HasSuffix(got, want) {
			t.Errorf("%s: %s", obstacle, got)
		}
	}
}
