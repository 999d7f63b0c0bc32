package concern

import (
	"time"

	"holdfast/internal/notify"
)

// lastNews is the key under which a route's reminders have the time of its last news.
const lastNews = "news "

// message is what is sent at once.
type message struct {
	Notice
	covers []notify.Notice
}

// bundle makes one message of all Daily notes. They stay due until a day has passed since the last such message.
func bundle(due []notify.Notice, told notify.Reminders, look Look) (all []message) {
	var news message
	for _, one := range due {
		switch n := noticeOf(one, look.Concerns); {
		case !n.Daily:
			all = append(all, message{n, []notify.Notice{one}})
		case news.covers == nil:
			news = message{n, []notify.Notice{one, {Condition: notify.Condition{Key: lastNews, Once: true}}}}
		default:
			news.Subject = news.String() + ". Also, " + n.Subject
			news.Concern = news.With(n.Plan()...)
			news.covers = append(news.covers, one)
		}
	}
	if news.covers != nil && look.Time.Sub(told.SentAt(lastNews)).Abs() >= 24*time.Hour {
		all = append(all, news)
	}
	return all
}
