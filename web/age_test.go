//go:build slow

package web

import (
	"strings"
	"testing"
	"time"

	"holdfast/node"
)

func TestEveryVerdictHasAnAgeAndIsCheckedAgain(t *testing.T) {
	for _, place := range []string{"kept", "node", "guard"} {
		m := guarding(t, quiet()).withNode(node.Status{}, nil)
		if _, err := m.keeper().Offer(t.TempDir(), "anna", 5e9); err != nil {
			t.Fatal(err)
		}
		const justNow = "Checked <bdi>just now</bdi>"
		const idle = justNow + `</span><button id="check">Check now`
		m.serve().until(place, idle)
		checkedAt := func() time.Time {
			switch place {
			case "kept":
				return m.kept.peek().At
			case "node":
				return m.node.peek().At
			}
			wards, _ := m.wards()
			return wards[0].docket.peek().At
		}

		m.ahead.Add(int64(time.Second))
		m.ask("POST", m.url+place+"/check", nil)
		if m.until(place, idle); !checkedAt().Equal(m.now()) {
			t.Errorf("%s: after the button, the facts are from %v", place, checkedAt())
		}

		m.ahead.Add(int64(freshFor))
		if _, body := m.ask("GET", m.url+place, nil, "Sec-Fetch-Mode", "navigate"); strings.Contains(body, justNow) {
			t.Errorf("%s hides the age of its facts:\n%s", place, body)
		}
		m.until(place, idle) // the clock stands still, so only the opening can have renewed them
	}
}

func TestAnOldAnswerOfTheNodeIsNotGreen(t *testing.T) {
	m := newMachine(t, nil).withNode(node.Status{}, nil).serve()
	m.until("node", "hero good")
	m.ahead.Add(int64(currentFor))
	if _, body := m.ask("GET", m.url+"node", nil); strings.Contains(body, "hero good") || !strings.Contains(body, "Out of date") {
		t.Error(body)
	}
}
