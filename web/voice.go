package web

import (
	"embed"
	"errors"
	"fmt"
	"html/template"
	"io/fs"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"holdfast/app/invite"
	"holdfast/app/messages"
	"holdfast/internal/language"
	"holdfast/internal/visible"
	"holdfast/internal/webpage"
	"holdfast/vault/news"
)

//go:embed assets languages pages
var files embed.FS

// missingMark surrounds a key that a language file lacks. The rest of the page still shows.
const missingMark = "⁇"

// phrase is a sentence in no language yet. Its zero value says nothing.
type phrase struct {
	Key    string
	Values language.Values

	english  string   // of a gloss: the whole text, which the key only sums up
	fallback string   // the key for a kind that has no sentence
	refuses  bool     // it says why a step was not taken
	then     []phrase // the sentences that follow

	step step // that it words; may be zero
}

// say makes a phrase of a key, and of names that alternate with values. The int "n" chooses the plural form.
// Times, durations, lists of strings and other phrases are written in the reader's language.
func say(key string, pairs ...any) phrase {
	p := phrase{Key: key, Values: language.Values{}}
	for i := 0; i+1 < len(pairs); i += 2 {
		p.Values[fmt.Sprint(pairs[i])] = pairs[i+1]
	}
	return p
}

// sayKind words a kind that another process has named, with the key GROUP_KIND. An unknown one gets GROUP_other.
func sayKind[Kind ~string](group string, kind Kind) phrase {
	return phrase{Key: group + "_" + string(kind), fallback: group + "_other"}
}

// followedBy returns the phrase with another behind it.
func (p phrase) followedBy(next phrase) phrase {
	if p.Key == "" {
		return next
	}
	if next.Key != "" {
		rest := next.then
		next.then = nil
		p.then = slices.Concat(p.then, []phrase{next}, rest)
	}
	return p
}

// gloss is for a text that its source words in English. Other languages put the sentence of its kind before it.
func gloss(kind, english string) phrase {
	if english == "" {
		return phrase{}
	}
	return phrase{Key: "gloss_" + kind, english: english}
}

func sayNews(kind news.NewsKind, english string) phrase { return gloss("news_"+string(kind), english) }

func sayTodo(t messages.Todo) phrase {
	if strings.HasPrefix(t.Kind, "fix_") {
		return gloss("todo_fix", t.Message)
	}
	return gloss("todo_"+t.Kind, t.Message)
}

// wholeText is a foreign text that is useless if it is cut.
type wholeText string

// voice is one language, with the templates that speak it.
type voice struct {
	language.File
	pages map[string]*template.Template
	alone *voice // for a vault without a network; nil in that voice itself
}

func loadVoices(root string) (map[string]*voice, error) {
	all := map[string]*voice{}
	views, _ := fs.Glob(files, "pages/[a-z]*.html") // fails only for a bad pattern
	for _, tag := range language.Tags(files) {
		f, err := language.Load(files, tag)
		if err != nil {
			return nil, err
		}
		v := &voice{File: f, pages: map[string]*template.Template{}}
		for _, path := range views {
			name := strings.TrimSuffix(strings.TrimPrefix(path, "pages/"), ".html")
			if v.pages[name], err = template.New(name).Funcs(v.funcs(root)).ParseFS(files, "pages/frame/*.html", path); err != nil {
				return nil, err
			}
		}
		if v.alone, err = v.inOwnWords(root); err != nil {
			return nil, err
		}
		all[tag] = v
	}
	return all, nil
}

func (v *voice) funcs(root string) template.FuncMap {
	return template.FuncMap{
		"root":  func() string { return root },
		"say":   func(key string, pairs ...any) template.HTML { return v.html(say(key, pairs...)) },
		"plain": func(key string, pairs ...any) string { return v.text(say(key, pairs...)) },
		"words": v.html, "text": v.text, "list": v.list, "span": v.span, "time": v.time, "day": v.day,
		"size": webpage.Size, "name": foreign, "count": func(n int64) int { return int(n) },
		"days": daysOf, "seconds": exactSeconds, "purpose": purposeOf, "todo": sayTodo, "byKind": byKind, "failure": sayCause, "whole": visible.Text,
		"fields": func(w invite.Words) []string { return strings.Fields(string(w)) },
	}
}

// longForeign is how many characters of one foreign text are shown.
const longForeign = 400

// foreign makes a text from elsewhere visible and short.
func foreign(text string) string {
	if short := fmt.Sprintf("%.*s", longForeign, text); short != text {
		text = short + "…"
	}
	return visible.Text(text)
}

func (v *voice) html(p phrase) template.HTML {
	p = v.worded(p)
	all := language.HTML(v.resolve(p))
	for _, next := range p.then {
		all += " " + v.html(next)
	}
	return all
}

func (v *voice) text(p phrase) string {
	p = v.worded(p)
	all := []string{language.Plain(v.resolve(p))}
	for _, next := range p.then {
		all = append(all, v.text(next))
	}
	return strings.Join(all, " ")
}

func (v *voice) resolve(p phrase) (string, language.Values) {
	text, ok := v.Lookup(p.Key, p.Values)
	if !ok && p.fallback != "" {
		return v.resolve(say(p.fallback))
	}
	if ok && p.english != "" && v.Tag != language.English {
		return v.resolve(say("glossed", "sentence", wholeText(text), "english", wholeText(p.english)))
	}
	if p.english != "" {
		return v.resolve(say("as_is", "text", wholeText(p.english)))
	}
	if !ok && p.Key != "" {
		text = missingMark + p.Key + missingMark
	}
	values := maps.Clone(p.Values)
	for name, value := range values {
		switch x := value.(type) {
		case string:
			values[name] = foreign(x)
		case wholeText:
			values[name] = visible.Text(string(x))
		case []string:
			values[name] = v.list(x)
		case time.Time:
			values[name] = v.time(x)
		case messages.Time:
			values[name] = v.time(time.Time(x))
		case time.Duration:
			values[name] = v.span(x)
		case phrase:
			values[name] = v.text(x)
		}
	}
	return text, values
}

func (v *voice) list(all []string) string {
	return foreign(strings.Join(all, v.Text["list_separator"]))
}

func (v *voice) day(t time.Time) string { return v.text(dayOf(t)) }

func dayOf(t time.Time) phrase {
	y, _, d := t.Local().Date()
	return say("date", "year", y, "month", monthOf(t), "day", d)
}

func monthOf(t time.Time) phrase { return say(fmt.Sprintf("month_%d", t.Local().Month())) }

func (v *voice) time(t time.Time) string {
	if t.IsZero() {
		return v.Text["time_unknown"]
	}
	return v.text(say("date_time", "date", dayOf(t), "clock", t.Local().Format("15:04")))
}

// span writes a duration in its largest unit, rounded down.
func (v *voice) span(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d >= 2*day:
		return v.text(say("days", "n", int(d/day)))
	case d >= time.Hour:
		return v.text(say("hours", "n", int(d/time.Hour)))
	case d >= time.Minute:
		return v.text(say("minutes", "n", int(d/time.Minute)))
	}
	return v.text(say("seconds", "n", int(max(d, 0)/time.Second)))
}

// ago says how long ago something was, or when if that is not in the past.
func ago(t, now time.Time) phrase {
	switch d := now.Sub(t); {
	case t.IsZero() || d <= -time.Minute:
		return say("as_is", "text", t)
	case d < time.Minute:
		return say("just_now")
	default:
		return say("ago", "span", d)
	}
}

func (s *Server) choose(tag string) error {
	f, err := language.Load(files, tag)
	if err == nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.language = f.Tag
	}
	return err
}

// voiceFor prefers the switch and --language to the browser's wish.
func (s *Server) voiceFor(r *http.Request) *voice {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, wanted := range []string{s.language, r.Header.Get("Accept-Language")} {
		if tag, ok := language.Match(language.Tags(files), wanted); ok {
			return s.voices[tag]
		}
	}
	return s.voices[language.English]
}

func (s *Server) switchLanguage(w http.ResponseWriter, r *http.Request) {
	if err := s.choose(r.PostFormValue("language")); errors.Is(err, language.ErrUnknown) {
		s.refuse(w, r, http.StatusBadRequest, say("failed"), err)
		return
	}
	s.goBack(w, r)
}
