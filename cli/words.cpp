#include "cli/words.h"

#include "base/text.h"

#include <fmt/format.h>

#include <algorithm>

namespace redisctl::cli {

std::vector<std::string> flag_names(const Option& option) {
    std::vector<std::string> names;
    for (std::string_view name : split(option.names, ',')) names.emplace_back(name);
    return names;
}

std::vector<std::string> shown_flag_names(const Option& option) {
    std::vector<std::string> names = flag_names(option);
    names.resize(names.front().starts_with("--") ? 1 : 2);
    return names;
}

const Option* option_named(const std::vector<Option>& options, std::string_view flag) {
    for (const Option& option : options)
        for (const std::string& name : flag_names(option))
            if (name == flag) return &option;
    return nullptr;
}

bool is_repeatable(const Option& option) {
    return std::holds_alternative<std::vector<std::string>*>(option.target);
}

bool has_flag(const std::vector<Word>& words, std::string_view flag) {
    return std::ranges::count(words, flag, &Word::name) > 0;
}

std::string flag_value(const std::vector<Word>& words, std::string_view flag) {
    std::string value;
    for (const Word& word : words)
        if (word.name == flag) value = word.value.value_or("");
    return value;
}

void KnownFlags::add(const std::vector<Option>& options) {
    for (const Option& option : options) {
        for (const std::string& name : flag_names(option)) takes_value_[name] = !option.value.empty();
        long_names_.push_back(shown_flag_names(option).back().substr(2));
    }
}

bool KnownFlags::takes_value(std::string_view name) const {
    auto found = takes_value_.find(name);
    return found != takes_value_.end() && found->second;
}

Result<Words> tell_apart(std::span<const char* const> args, const KnownFlags& known, Until until) {
    Words result;
    size_t at = 0;
    auto flag = [&](std::string name, std::optional<std::string> attached) -> Result<void> {
        if (known.takes_value(name) && !attached) {
            if (at + 1 >= args.size()) return fail(ErrorCode::usage, fmt::format("{} needs a value", name));
            attached = args[++at];
        } else if (known.has(name) && !known.takes_value(name) && attached) {
            return fail(ErrorCode::usage, fmt::format("{} takes no value", name), {}, name);
        }
        result.words.push_back({Word::Kind::flag, std::move(name), std::move(attached)});
        return {};
    };
    for (; at < args.size(); ++at) {
        std::string_view arg = args[at];
        if (arg == "--") {
            result.rest.assign(args.begin() + static_cast<std::ptrdiff_t>(at) + 1, args.end());
            break;
        }
        if (arg.starts_with("--")) {
            size_t equals = arg.find('=');
            std::optional<std::string> value;
            if (equals != std::string_view::npos) value = arg.substr(equals + 1);
            TRY(flag(std::string(arg.substr(0, equals)), std::move(value)));
        } else if (arg.size() > 1 && arg[0] == '-') {
            for (size_t i = 1; i < arg.size(); ++i) {
                std::string name{'-', arg[i]};
                if (!known.has(name)) {
                    TRY(flag(i == 1 ? std::string(arg) : name, std::nullopt));
                    break;
                }
                bool value_attached = known.takes_value(name) && i + 1 < arg.size();
                std::optional<std::string> value;
                if (value_attached) value = arg.substr(arg[i + 1] == '=' ? i + 2 : i + 1);
                TRY(flag(std::move(name), std::move(value)));
                if (value_attached) break;
            }
        } else {
            result.words.push_back({Word::Kind::argument, std::string(arg), std::nullopt});
            if (until == Until::first_argument) {
                ++at;
                break;
            }
        }
    }
    result.taken = at;
    return result;
}

}  // namespace redisctl::cli
