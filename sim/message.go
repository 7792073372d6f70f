package sim

// Message is a network message that was sent in a recorded event.
type Message struct {
	From, To string // endpoints
	Text     string
	Size     int
	Errand   Errand // of the sender; may be nil
	// Sent and Received are event numbers. Received is 0 until the message is delivered, which may
	// happen after the recorded window has ended.
	Sent, Received     uint64
	SentAt, ReceivedAt Time
}

// MessageID identifies a recorded message. The zero MessageID is a message that was not recorded.
type MessageID int

// RecordSend records that the current event sends a message, if that event is recorded. It does not
// affect the trace.
func (s *Sim) RecordSend(from, to string, size int, text string) MessageID {
	if !s.Recording() {
		return 0
	}
	m := Message{From: from, To: to, Text: text, Size: size, Errand: s.errand, Sent: s.trace.events, SentAt: s.now}
	s.trace.messages = append(s.trace.messages, m)
	return MessageID(len(s.trace.messages))
}

// RecordReceive records that the current event delivers a message. It ignores the zero MessageID.
func (s *Sim) RecordReceive(id MessageID) {
	if id != 0 {
		m := &s.trace.messages[id-1]
		m.Received, m.ReceivedAt = s.trace.events, s.now
	}
}

// RecordedMessages returns the messages that the recorded events sent, in order.
func (s *Sim) RecordedMessages() []Message { return s.trace.messages }
