// Package typed knows how people write: the files that they save, mail and print, and
// the sizes, durations and names that they type. Of each rule there is one, for flags,
// configuration and files alike:
//
//	Text      a list or a configuration: UTF-8 or what its byte order mark says, with any line
//	          ends. Other bytes stay, since names of files may have any
//	Patterns  the lines of a file of patterns, which must be valid text
//	Letter    keys, shares and requests that went through mail or a word processor
//	Plain     one code, word or number out of such a text
//	Lines     the lines of a text, with their numbers for messages
//	Secret    a password or key, alone or behind the name of its variable
//	ParseAssignment, for a line NAME=VALUE
//	ParseSize, ParseRate, ParseDuration, ParseClock, Name
//	ParsePast, ParsePeriod, ParseMoment, which read what FormatTime writes
//
// Whatever could be meant in two ways is refused. It does not know what a text is for. It
// stands on golang.org/x/text.
package typed
