#include "cli/hint_consent.h"

#include "cli/named_systems.h"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <string_view>

namespace redisctl::cli {

namespace {

bool is_target_selection(const Option& option) {
    constexpr auto other_flags =
        std::to_array<std::string_view>({"--instance", "--selector", "--master-name", "--db", "--to-instance",
                                         "--to-host", "--to-namespace", "--to-context", "--to-kubeconfig"});
    const std::string flag = shown_flag_names(option).back();
    return option.value == "NODE" || selects_target(flag) || std::ranges::count(other_flags, flag) > 0;
}

const Option* option_of_word(const Word& word, const std::vector<Option>& options) {
    return word.kind == Word::Kind::flag ? option_named(options, word.name) : nullptr;
}

void erase_flags(std::vector<Word>& words, std::initializer_list<std::string_view> flags) {
    std::erase_if(words, [&](const Word& word) {
        return word.kind == Word::Kind::flag && std::ranges::count(flags, word.name) > 0;
    });
}

}  // namespace

bool selects_another_target(const std::vector<Word>& hint, const std::vector<Word>& typed,
                            const std::vector<Option>& options) {
    return std::ranges::any_of(hint, [&](const Word& word) {
        const Option* option = option_of_word(word, options);
        const auto is_same = [&](const Word& other) {
            return option_of_word(other, options) == option && other.value == word.value;
        };
        return option != nullptr && is_target_selection(*option) && std::ranges::none_of(typed, is_same);
    });
}

bool replaces_typed_value(const std::vector<Word>& hint, const std::vector<Word>& typed,
                          const std::vector<Option>& options) {
    return std::ranges::any_of(hint, [&](const Word& word) {
        const Option* option = option_of_word(word, options);
        const auto differs = [&](const Word& other) {
            return option_of_word(other, options) == option && other.value != word.value;
        };
        return option != nullptr && !is_repeatable(*option) && std::ranges::any_of(typed, differs);
    });
}

void drop_confirmation(std::vector<Word>& words) {
    erase_flags(words, {"-y", "--yes", "--confirm"});
}

void drop_consent(std::vector<Word>& words) {
    drop_confirmation(words);
    erase_flags(words, {"--accept-data-loss", "--delete-old-pod"});
}

}  // namespace redisctl::cli
