// core/node/range_index.h: a set of keys and key ranges that finds those which contain a given key.
//
// Each distinct range has one node, which its users share. The ranges form an interval tree: a treap ordered by (key, end), in which each
// node knows the furthest end in its subtree. Single keys are in a separate map. The shape of the tree depends only on the ranges.
//
// A range is written as in etcd. An empty `end` means the key alone, one zero byte means every key from `key` on, and otherwise it is
// [key, end).
#pragma once

#include <absl/container/btree_map.h>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/assert.h"
#include "core/base/hash.h"

namespace node::inline lockstep_internal {

using RangeBounds = std::pair<std::string_view, std::string_view>;  // key and end; they compare in the order of the tree

// The base class of `Node`, which adds what the range's users need.
template <typename Node>
struct RangeNode {
  std::string key;
  std::string end;
  std::uint64_t priority = 0;
  std::size_t count = 0;  // the number of its users; never 0
  // Treap links; unused for a single key.
  std::unique_ptr<Node> left;
  std::unique_ptr<Node> right;
  const Node* furthest = nullptr;  // the node in this subtree whose range ends last

  RangeBounds bounds() const { return {key, end}; }
  bool is_open_ended() const { return end == std::string_view("\0", 1); }
  // Requires: it is not a single key.
  bool ends_before(std::string_view candidate) const { return !is_open_ended() && candidate >= end; }
};

template <typename Node>
class RangeIndex {
 public:
  bool is_empty() const { return singles_.empty() && root_ == nullptr; }

  // Adds a user to the range's node, which stays at its address until the last one has released it.
  Node& acquire(std::string_view key, std::string_view end) {
    Node* found = end.empty() ? single(key) : find({key, end});
    if (found == nullptr) {
      auto made = std::make_unique<Node>();
      made->key = key;
      made->end = end;
      made->furthest = found = made.get();
      if (end.empty()) {
        singles_.emplace(key, std::move(made));
      } else {
        made->priority = base::hash64(end, base::hash64(key));
        root_ = insert(std::move(root_), std::move(made));
      }
    }
    ++found->count;
    return *found;
  }
  void release(Node& used) {
    ASSERT(used.count > 0);
    if (--used.count > 0) return;
    if (used.end.empty()) singles_.erase(singles_.find(used.key));
    else root_ = erase(std::move(root_), used);
  }

  // The node of this key alone, or null.
  Node* single(std::string_view key) const {
    const auto found = singles_.find(key);
    return found == singles_.end() ? nullptr : found->second.get();
  }
  // Calls `visit(node)` for the ranges that contain the key, in their order, and only for those behind `after`. It stops and returns false
  // when `visit` does. `visit` must not change the index.
  template <typename Visit>
  bool visit_ranges(std::string_view key, const std::optional<RangeBounds>& after, const Visit& visit) const {
    return visit_below(root_.get(), key, after, visit);
  }
  bool contains(std::string_view key) const {
    return singles_.contains(key) || !visit_ranges(key, std::nullopt, [](const Node& /*range*/) { return false; });
  }

 private:
  using Tree = std::unique_ptr<Node>;

  template <typename Visit>
  static bool visit_below(Node* tree, std::string_view key, const std::optional<RangeBounds>& after, const Visit& visit) {
    if (tree == nullptr || tree->furthest->ends_before(key)) return true;
    const bool is_passed = after && tree->bounds() <= *after;
    if (!is_passed && !visit_below(tree->left.get(), key, after, visit)) return false;
    if (tree->key.compare(key) > 0) return true;
    if (!is_passed && !tree->ends_before(key) && !visit(*tree)) return false;
    return visit_below(tree->right.get(), key, after, visit);
  }

  Node* find(const RangeBounds& bounds) const {
    Node* tree = root_.get();
    while (tree != nullptr && tree->bounds() != bounds) tree = bounds < tree->bounds() ? tree->left.get() : tree->right.get();
    return tree;
  }

  static bool reaches_further(const Node& a, const Node& b) { return !b.is_open_ended() && (a.is_open_ended() || a.end > b.end); }

  static void note_furthest(Node& tree) {
    tree.furthest = &tree;
    for (const Node* const below : {tree.left.get(), tree.right.get()}) {
      if (below != nullptr && reaches_further(*below->furthest, *tree.furthest)) tree.furthest = below->furthest;
    }
  }

  // A treap is a search tree by range, and a heap by priority.
  static Tree insert(Tree tree, Tree added) {
    if (tree == nullptr) return added;
    if (added->priority > tree->priority) {
      auto halves = split(std::move(tree), *added);
      added->left = std::move(halves.first);
      added->right = std::move(halves.second);
      note_furthest(*added);
      return added;
    }
    Tree& side = added->bounds() < tree->bounds() ? tree->left : tree->right;
    side = insert(std::move(side), std::move(added));
    note_furthest(*tree);
    return tree;
  }

  static Tree erase(Tree tree, const Node& erased) {
    ASSERT(tree != nullptr);
    if (tree.get() == &erased) return merge(std::move(tree->left), std::move(tree->right));
    Tree& side = erased.bounds() < tree->bounds() ? tree->left : tree->right;
    side = erase(std::move(side), erased);
    note_furthest(*tree);
    return tree;
  }

  static Tree merge(Tree left, Tree right) {
    if (left == nullptr) return right;
    if (right == nullptr) return left;
    if (left->priority > right->priority) {
      left->right = merge(std::move(left->right), std::move(right));
      note_furthest(*left);
      return left;
    }
    right->left = merge(std::move(left), std::move(right->left));
    note_furthest(*right);
    return right;
  }

  // Returns the nodes that come before `at`, and the rest.
  static std::pair<Tree, Tree> split(Tree tree, const Node& at) {
    if (tree == nullptr) return {};
    if (tree->bounds() < at.bounds()) {
      auto halves = split(std::move(tree->right), at);
      tree->right = std::move(halves.first);
      note_furthest(*tree);
      return {std::move(tree), std::move(halves.second)};
    }
    auto halves = split(std::move(tree->left), at);
    tree->left = std::move(halves.second);
    note_furthest(*tree);
    return {std::move(halves.first), std::move(tree)};
  }

  absl::btree_map<std::string, Tree, std::less<>> singles_;
  Tree root_;
};

}  // namespace node
