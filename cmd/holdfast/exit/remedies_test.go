package exit

import (
	"errors"
	"fmt"
	"reflect"
	"testing"
)

func TestEachCauseKeepsItsRemedies(t *testing.T) {
	for cause, want := range remedies() {
		err := fmt.Errorf("backup: %w", cause)
		if got := PlanOf(err); !reflect.DeepEqual(got, want) || Explain(err).Hint.String() != want.String() {
			t.Errorf("%v: got %q, want %q", cause, got, want)
		}
	}
	if !PlanOf(errors.New("unheard of")).Has(FixCause) {
		t.Error("an unknown error has a remedy of its own")
	}
}
