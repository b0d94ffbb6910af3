//go:build linux && (amd64 || arm64)

package sockets

import (
	"time"

	"golang.org/x/sys/unix"
)

// The defaults of Linux.
const (
	initialRTO, minRTO, maxRTO = time.Second, 200 * time.Millisecond, 120 * time.Second

	ackDelay          = 40 * time.Millisecond
	challengeInterval = 500 * time.Millisecond // net.ipv4.tcp_invalid_ratelimit
	lingerTime        = time.Minute            // the length of TIME_WAIT, and net.ipv4.tcp_fin_timeout

	synAckRetries = 5
	probesMax     = 15                        // unanswered zero-window probes (net.ipv4.tcp_retries2)
	giveUpAfter   = 924600 * time.Millisecond // 15 retransmissions from minRTO (net.ipv4.tcp_retries2)
	orphanGiveUp  = 102200 * time.Millisecond // 8 retransmissions from minRTO (net.ipv4.tcp_orphan_retries)
)

// earliest returns the earlier of two deadlines. A value of 0 means no deadline.
func earliest(a, b time.Duration) time.Duration {
	if a == 0 || b == 0 {
		return a + b
	}
	return min(a, b)
}

// setTimer makes sure that [tcpSocket.expire] is called by the next deadline. Postponing a deadline does not schedule
// another simulator event.
func (s *tcpSocket) setTimer() {
	if s.state == closed {
		return
	}
	next := earliest(earliest(s.retryAt, s.tailAt), earliest(s.lossAt, s.ackAt))
	next = earliest(next, earliest(s.endAt, s.keepAliveAt()))
	if next != 0 && (s.timerAt == 0 || next < s.timerAt) {
		s.timerAt = max(next, s.host.now())
		s.host.machine.Loop.After(s.timerAt-s.host.now(), s.onTimer)
	}
}

// expire handles the deadlines that have passed.
func (s *tcpSocket) expire() {
	now := s.host.now()
	if now != s.timerAt { // an earlier timer has replaced this one
		return
	}
	s.timerAt = 0
	due := func(deadline time.Duration) bool { return s.state != closed && deadline != 0 && deadline <= now }
	if due(s.endAt) {
		s.end(0)
	}
	if due(s.lossAt) {
		s.repair()
	}
	if due(s.retryAt) {
		s.retry()
	}
	if due(s.tailAt) {
		s.tailAt = 0
		s.transmit(&s.flight[len(s.flight)-1])
	}
	if due(s.keepAliveAt()) {
		s.keepAlive()
	}
	if due(s.ackAt) {
		s.sendAck()
	}
	s.setTimer()
}

// measure updates the retransmission timeout with a round-trip time, as in RFC 6298 with the lower bound of Linux.
func (s *sender) measure(sample time.Duration) {
	sample = max(sample, time.Microsecond)
	if s.rtt == 0 {
		s.rtt, s.rttDeviation = sample, sample/2
	} else {
		s.rttDeviation += ((sample - s.rtt).Abs() - s.rttDeviation) / 4
		s.rtt += (sample - s.rtt) / 8
	}
	s.rto = min(s.rtt+max(4*s.rttDeviation, minRTO), maxRTO)
}

// planTailProbe schedules a retransmission of the last segment, whose acknowledgement reveals any loss before it.
// A single segment is left to the retransmission timeout, because the peer may delay its acknowledgement.
func (s *tcpSocket) planTailProbe() {
	if s.tailAt = 0; len(s.flight) > 1 {
		s.tailAt = s.host.now() + 2*s.rtt + 2*time.Millisecond
	}
}

// retry retransmits the oldest segment or probes a closed window, with exponential backoff, or gives up.
func (s *tcpSocket) retry() {
	now := s.host.now()
	if s.timeouts == 0 {
		s.stalledAt = now
	}
	backoff := min(s.rto<<min(s.timeouts+1, 16), maxRTO)
	switch {
	case len(s.flight) == 0 && s.orphan && backoff == maxRTO:
		s.abort(0)
		return
	case s.exhausted(now - s.stalledAt):
		s.end(unix.ETIMEDOUT)
		return
	case len(s.flight) == 0:
		s.probes++
		s.sendPacket(probe, s.sendNext, nil)
	default:
		s.transmit(&s.flight[0])
	}
	s.timeouts++
	s.retryAt, s.tailAt, s.lossAt = now+backoff, 0, 0
	if limit := s.options.userTimeout(); limit > 0 && s.state != synReceived {
		s.retryAt = min(s.retryAt, s.stalledAt+limit)
	}
}

// exhausted reports whether a connection that has been retrying for some time must end.
func (s *tcpSocket) exhausted(stalled time.Duration) bool {
	switch limit := s.options.userTimeout(); {
	case s.state == synReceived:
		return s.timeouts >= synAckRetries
	case s.state == synSent && s.timeouts >= s.options.synRetries:
		return true
	case limit > 0:
		return stalled >= limit
	case s.state == synSent:
		return false
	case len(s.flight) == 0:
		return s.probes >= probesMax
	case s.orphan:
		return stalled >= orphanGiveUp
	}
	return stalled >= giveUpAfter
}

// keepAliveAt returns the time of the next keep-alive probe, or 0. Only a connection with nothing to send is probed.
func (s *tcpSocket) keepAliveAt() time.Duration {
	switch o := &s.options; {
	case !o.keepAlive || s.state != established || s.retryAt != 0 || s.orphan:
		return 0
	case s.probes == 0:
		return s.heardAt + time.Duration(o.keepIdleSeconds)*time.Second
	default:
		return s.probedAt + time.Duration(o.keepIntervalSeconds)*time.Second
	}
}

func (s *tcpSocket) keepAlive() {
	now, limit := s.host.now(), s.options.userTimeout()
	dead := s.probes >= s.options.keepCount
	if limit > 0 {
		dead = s.probes > 0 && now-s.heardAt >= limit
	}
	if dead {
		s.abort(unix.ETIMEDOUT)
		return
	}
	s.probes, s.probedAt = s.probes+1, now
	s.sendPacket(probe, s.sendNext, nil)
}
