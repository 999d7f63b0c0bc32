package snapshot

import "slices"

// This file holds the rule for a file that is moved onto a name that the backup has stored already. The snapshot would
// lack it, so it is stored in place of the file that it has replaced.

// replacedName is a stored name that belongs to another file now.
type replacedName struct {
	f      *folder
	in     loggedFolder
	before entryList
	now    entry
}

// replacement is such a name, if its file may be older than the listing.
type replacement struct {
	in       loggedFolder
	name     string
	age      age
	likeness likeness
	stored   fileNumber // the file that the snapshot has under the name
	possible bool       // the node can be exchanged by itself
}

// noteReplaced reports whether the name of a stored node may have to be taken again.
func (s *secondListing) noteReplaced(r replacedName, stored *Node) bool {
	info, err := r.f.lstat(r.now.name)
	if err != nil || s.log.contextOf(r.in).given.under(r.now.name) != nil {
		return false
	}
	n, id, _ := s.owners.meta(r.now.name, info)
	isNumbered := stored.Inode != 0
	if isNumbered && uint64(stored.Inode) == id.ino || !isNumbered && likenessOf(stored) == likenessOf(&n) {
		return false // it was replaced before it was read, or a share has made up another number
	}
	old, _ := r.before.find(r.now.name)
	number := storedNumber(r.in, old, stored)
	if stored.Type != Dir {
		s.renamed[number] = likenessOf(stored)
	}
	age := s.ageOf(r.f, r.now, r.in.Opened, maxDepth)
	if age == later {
		return false
	}
	possible := stored.Type != Dir && n.Type != Dir && !r.isInDatabaseUnit()
	arrived := fileNumber{r.in.Stamp.Device, r.now.inode}
	s.arrived[arrived] = append(s.arrived[arrived], &replacement{r.in, r.now.name, age, likenessOf(&n), number, possible})
	return true
}

// isInDatabaseUnit reports whether the name is a journal's, or was stored with one. Those files must not be mixed.
func (r replacedName) isInDatabaseUnit() bool {
	_, isJournal := databaseOf(r.now.name)
	return isJournal || slices.ContainsFunc(JournalSuffixes(), func(suffix string) bool { return r.before.has(r.now.name + suffix) })
}

// chooseReplacements decides which names are taken again: those whose file the snapshot lacks. Each such name drops a
// stored file, which the snapshot then lacks in turn.
func (s *secondListing) chooseReplacements() {
	var lacking []*replacement
	for number, all := range s.arrived {
		stored, isStored := s.renamed[number]
		if isSame := all[0].age == older || all[0].likeness == stored; !isStored || !isSame {
			lacking = append(lacking, all...)
			delete(s.arrived, number)
		}
	}
	for ; len(lacking) > 0; lacking = lacking[1:] {
		r, path := lacking[0], string(lacking[0].in.Path)
		if r.age != older || !r.possible {
			s.noteMixed(r.in)
		}
		if !r.possible {
			continue
		}
		if s.wanted[path] == nil {
			s.wanted[path] = map[string]bool{}
		}
		s.wanted[path][r.name] = true
		lacking = append(lacking, s.arrived[r.stored]...)
		delete(s.arrived, r.stored)
		delete(s.renamed, r.stored)
	}
}

// uncount takes back a node that is no folder.
func (r *archiving) uncount(n *Node) {
	if n.Type != File {
		r.others.Add(-1)
		return
	}
	r.files.Add(-1)
	r.bytes.Add(-n.Size)
}
