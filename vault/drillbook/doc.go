// Package drillbook keeps the results of restore drills: on the machine that ran them, and as signed
// reports with the members. It decides when a drill is due, overdue, or a reason for an alarm, and
// what ends the alarm. It restores nothing; package drill does.
package drillbook
