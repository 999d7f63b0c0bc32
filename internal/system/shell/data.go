package shell

import (
	"runtime"
	"strings"
)

// cmdDataLimit leaves room for the hook in cmd's line of 8191 characters. A longer line would not run at all.
const cmdDataLimit = 4000

// Data returns foreign text of one line as the value of a hook's variable. Sh never parses a value, so there it is
// unchanged.
func Data(text string) string {
	if runtime.GOOS == "windows" {
		return cmdData(text)
	}
	return text
}

// cmdData replaces the characters that mean something to cmd, which parses a line after it has expanded %NAME%.
// Quoting or delayed expansion would not do: a pipe, call and a batch file each parse the value again. The
// replacements are ASCII, because a code page may turn a similar character back into the original.
//
// SPEC: On Windows, the variables have none of the characters that `cmd` would act on
func cmdData(text string) string {
	if len(text) > cmdDataLimit { // the end has the next step
		text = strings.ToValidUTF8(text[:cmdDataLimit/2]+" ... "+text[len(text)-cmdDataLimit/2:], "")
	}
	text = strings.NewReplacer(
		"&", "+", "|", "/", "<", "[", ">", "]", "(", "[", ")", "]", "^", "_", "%", "_", "!", ".", "\r", " ", "\n", " ",
		`"`, "'", "\uff02", "'", "\u02ba", "'", "\u030e", "'", // code pages turn the last three into a quotation mark
	).Replace(text)
	if strings.HasSuffix(text, `\`) { // a program would take it for the escape of the closing quotation mark
		text += " "
	}
	return text
}
