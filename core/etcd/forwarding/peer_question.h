// core/etcd/forwarding/peer_question.h: core/peer/peer_question.h in the namespace etcd.
#pragma once

#include "core/peer/peer_question.h"

namespace etcd {

using peer::PeerQuestion;
using peer::PeerQuestionListener;

}  // namespace etcd
