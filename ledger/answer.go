package ledger

import "holdfast/internal/ident"

// answer is a statement that a member signs with its vote key in reply to a query.
type answer interface {
	validate() error
	origin() (vault ident.CID, operator ident.PublicKey)
}

// answerFormat holds the signature label and the size limit of one kind of answer.
type answerFormat[T answer] struct {
	label ident.Label
	limit int // bytes
}

func (f answerFormat[T]) sign(vote ident.PrivateKey, a T) (ident.Signed, error) {
	if err := a.validate(); err != nil {
		return ident.Signed{}, err
	}
	vault, _ := a.origin()
	return sign(vote, f.label, vault, f.limit, a)
}

// verify checks that s is a valid answer about the vault of ch, signed by member m.
// matches compares the answer, not yet validated, with the query.
func (f answerFormat[T]) verify(s ident.Signed, ch Charter, m Member, matches func(T) bool) (T, error) {
	var a, none T
	if err := parse(f.label, s.Object, f.limit, &a); err != nil {
		return none, err
	}
	vault, operator := a.origin()
	if vault != ch.ID() || operator != m.Operator || !matches(a) {
		return none, mismatch(f.label, "answer of operator %s", operator)
	}
	if err := a.validate(); err != nil {
		return none, err
	}
	return verified(a, check(s, m.Vote, f.label, vault))
}
