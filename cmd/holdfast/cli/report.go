package cli

// This file holds the printer. A command gives it each result in both forms, and the printer chooses one by --json.

// Report prints a result: its message with --json, and otherwise what text prints.
func (a *App) Report(m Message, text func()) { a.ReportFunc(func() Message { return m }, text) }

// ReportFunc is Report for a message that takes work to build. Only one of the two functions is called.
func (a *App) ReportFunc(message func() Message, text func()) {
	if a.JSON {
		a.Emit(message())
		return
	}
	text()
}

// Reportf is Report for a result whose text has one format.
func (a *App) Reportf(m Message, format string, args ...any) {
	a.Report(m, func() { a.Printf(format, args...) })
}

// ReportEach prints a list: one message for each item with --json, and otherwise what text prints.
func (a *App) ReportEach[T any, M Message](items []T, messageOf func(T) M, text func()) {
	if !a.JSON {
		text()
		return
	}
	for _, item := range items {
		a.Emit(messageOf(item))
	}
}

// ReportErr is Report for what goes to standard error, such as a file that has failed.
func (a *App) ReportErr(m Message, text func()) {
	if a.JSON {
		a.EmitErr(m)
		return
	}
	text()
}

// Record prints a result that has no text of its own.
func (a *App) Record(m Message) { a.Report(m, func() {}) }

// Annotate runs a function that prints text which has no message of its own.
func (a *App) Annotate(text func()) {
	if !a.JSON {
		text()
	}
}

// Annotatef is Annotate for text that has one format.
func (a *App) Annotatef(format string, args ...any) {
	a.Annotate(func() { a.Printf(format, args...) })
}

// ShowsStatus reports whether a person gets status lines, so that it is worth finding out what they would say.
func (a *App) ShowsStatus() bool { return !a.Quiet && !a.JSON }

// IsResticJSON reports whether results take the form that restic gives them with --json.
func (a *App) IsResticJSON() bool { return a.JSON && a.LikeRestic() }

// IsInteractive reports whether a person at a terminal can answer a question. A program that reads JSON is never asked.
func (a *App) IsInteractive() bool { return !a.JSON && a.CanAsk() }
