// Package archtest checks the program against its documents: the floors of
// docs/contributing/architecture.md, quoted rules, links, and the names of pages and tests. It does
// not know why a rule is there, and no program imports it. It stands on go list.
package archtest
