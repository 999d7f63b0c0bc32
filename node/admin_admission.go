package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/node/admission"
)

// admissionPath is where the admin listener answers questions about admissions.
const admissionPath = "/admissions"

// admissionQuestion asks for a server, or without one for the overview.
type admissionQuestion struct {
	Find        string `json:"find,omitempty"`
	Fingerprint string `json:"fingerprint,omitempty"`
}

type admissionAnswer struct {
	Found    Found              `cbor:"found,omitzero"`
	Overview admission.Overview `cbor:"overview"`
}

// Found is the server that another operator runs now.
type Found struct {
	Server ledger.Server `cbor:"server"`
	// HadAnother says that its name or its operator has had another server, so that a person must compare the fingerprint.
	HadAnother bool `cbor:"another,omitempty"`
	// Outdated says that this operator has admitted it, and that a vault has replaced it since.
	Outdated bool `cbor:"outdated,omitempty"`
}

// FindServer has the node that runs in dir greet another, and returns that one's server. Ref names a participant
// as for network.List.Find, or is the key of an operator or a node. A fingerprint, which may be empty, chooses among
// an operator's servers; the caller still has to compare it.
func FindServer(ctx context.Context, dir, ref, fingerprint string) (Found, error) {
	if ref == "" {
		return Found{}, fmt.Errorf("find a server: %w", admission.ErrNoServer)
	}
	a, err := askAdmissions(ctx, dir, admissionQuestion{Find: ref, Fingerprint: fingerprint})
	return a.Found, err
}

// ViewAdmissions has the node that runs in dir ask the others whom they have admitted.
func ViewAdmissions(ctx context.Context, dir string) (admission.Overview, error) {
	a, err := askAdmissions(ctx, dir, admissionQuestion{})
	return a.Overview, err
}

func askAdmissions(ctx context.Context, dir string, q admissionQuestion) (a admissionAnswer, err error) {
	p, err := adminPost(ctx, dir, admissionPath, q)
	if errors.Is(err, errNoRoute) {
		return a, errors.New("the node still runs an older program; restart it, and run the same command again")
	}
	if err != nil {
		return a, err
	}
	if err := wire.Decode(p, &a); err != nil {
		return a, fmt.Errorf("read answer: %w", err)
	}
	return a, nil
}

func (n *Node) serveAdmissions(w http.ResponseWriter, r *http.Request) {
	var q admissionQuestion
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, adminLimit)).Decode(&q); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	p, err := n.answerAdmissions(r.Context(), q)
	if err != nil {
		refuse(w, err)
		return
	}
	w.Header().Set("Content-Type", "application/cbor")
	if _, err := w.Write(p); err != nil {
		n.log.Debug("answer not sent", "error", err)
	}
}

func (n *Node) answerAdmissions(ctx context.Context, q admissionQuestion) ([]byte, error) {
	if q.Find == "" {
		return wire.Encode(admissionAnswer{Overview: n.viewAdmissions(ctx)})
	}
	found, err := n.findServer(ctx, q.Find, q.Fingerprint)
	if err != nil {
		return nil, err
	}
	return wire.Encode(admissionAnswer{Found: found})
}

// admissionErrors are the refusals of a question that keep their meaning.
func admissionErrors() []passed {
	return []passed{{"no-server", admission.ErrNoServer}, {"several-servers", admission.ErrSeveral}, {"own-server", admission.ErrOwn}}
}
