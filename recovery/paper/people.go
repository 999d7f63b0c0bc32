package paper

import (
	"holdfast/internal/ident"
	"holdfast/ledger"
)

// People are those whom a page names, so that its reader knows whom to call. The zero value
// names none.
type People struct {
	Operators []string
	Guardians []Guardian
	Threshold int
}

// Guardian is a guardian as a card names them.
type Guardian struct {
	Name string
	Key  ident.PublicKey
}

// PeopleOf returns the members' operators and the guardians of a charter.
func PeopleOf(c ledger.Charter) People {
	p := People{Threshold: int(c.Threshold)}
	for _, m := range c.Members {
		p.Operators = append(p.Operators, m.Name)
	}
	for _, g := range c.Guardians {
		p.Guardians = append(p.Guardians, Guardian{g.Name, g.Key})
	}
	return p
}

// names is a list cut to the room on a sheet.
type names struct {
	Shown []string
	More  int
}

func fitNames(all []string, most, bytes int) (n names) {
	for _, name := range all {
		if bytes -= len(name); bytes < 0 || len(n.Shown) == most {
			break
		}
		n.Shown = append(n.Shown, name)
	}
	n.More = len(all) - len(n.Shown)
	return n
}

func (p People) guardianNames() (all []string) {
	for _, g := range p.Guardians {
		all = append(all, g.Name)
	}
	return all
}
