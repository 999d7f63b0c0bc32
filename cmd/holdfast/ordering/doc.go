// Package ordering has the flags, the questions and the printing of --now and store free. The rules are in app/atonce.
package ordering
