#include "session/journal_directory.h"

#include "base/text.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <tuple>

#include <unistd.h>

namespace redisctl::changes {

namespace {

namespace fs = std::filesystem;

// After this line, one line for each finished journal: operation, size, kept, names_master and command.
constexpr std::string_view journal_index_header = "redisctl journal index 1";

struct IndexedJournal {
    uintmax_t size = 0;  // an entry is void if its journal has another size
    bool kept = false;
    JournalSummary summary;
};

struct JournalFile {
    fs::path path;
    uintmax_t size = 0;
    fs::file_time_type written;
    std::optional<IndexedJournal> finished;
};

std::string journal_index_path(const Environment& environment) {
    return state_directory(environment) + "/journal-index";
}

std::map<std::string, IndexedJournal, std::less<>> read_journal_index(const Environment& environment) {
    std::map<std::string, IndexedJournal, std::less<>> index;
    std::ifstream file(journal_index_path(environment));
    std::string line;
    if (!std::getline(file, line) || line != journal_index_header) return index;
    while (std::getline(file, line)) {
        const std::vector<std::string_view> fields = split(line, '\t');
        if (fields.size() != 5 || file.eof()) continue;
        index[std::string(fields[0])] = {static_cast<uintmax_t>(parse_int(fields[1]).value_or(-1)),
                                         fields[2] != "0",
                                         {std::string(fields[4]), fields[3] != "0"}};
    }
    return index;
}

std::vector<JournalFile> list_journal_files(const Environment& environment) {
    const auto index = read_journal_index(environment);
    std::vector<JournalFile> files;
    std::error_code failed;
    for (const auto& entry : fs::directory_iterator(journal_directory(environment), failed)) {
        if (entry.path().extension() != ".jsonl") continue;
        JournalFile file{entry.path(), entry.file_size(failed), entry.last_write_time(failed), {}};
        if (const auto found = index.find(file.path.stem().string());
            found != index.end() && found->second.size == file.size)
            file.finished = found->second;
        files.push_back(std::move(file));
    }
    std::ranges::sort(files, std::greater(), &JournalFile::written);
    return files;
}

JournalSummary summary_of(const Recorded& recorded) {
    return {recorded.plan.command, !recorded.plan.to.empty()};
}

void sort_newest_first(std::vector<Recorded>& journals) {
    std::ranges::sort(journals, [](const Recorded& a, const Recorded& b) {
        return std::tie(a.started, a.written, a.operation) > std::tie(b.started, b.written, b.operation);
    });
}

std::optional<IndexedJournal> index_entry_for(const JournalFile& file) {
    const Result<Recorded> recorded = read_damaged_journal(file.path);
    if (!recorded || is_unfinished(*recorded)) return std::nullopt;
    const std::string& command = recorded->plan.command;
    const bool is_read_again = command.starts_with("migrate ") || command.starts_with("password ");
    return IndexedJournal{file.size, recorded->names_saved_data || is_read_again, summary_of(*recorded)};
}

}  // namespace

std::vector<Recorded> read_unfinished_journals(const Environment& environment) {
    std::vector<Recorded> journals;
    for (const JournalFile& file : list_journal_files(environment)) {
        if (file.finished) continue;
        if (Result<Recorded> recorded = read_damaged_journal(file.path); recorded && is_unfinished(*recorded))
            journals.push_back(std::move(*recorded));
    }
    sort_newest_first(journals);
    return journals;
}

std::vector<Recorded> read_open_journals(const Environment& environment) {
    std::vector<Recorded> journals = read_unfinished_journals(environment);
    std::erase_if(journals, [](const Recorded& one) { return one.ended; });
    return journals;
}

std::vector<Recorded> read_journals(const Environment& environment, size_t count,
                                    const std::function<bool(const JournalSummary&)>& wanted) {
    std::vector<Recorded> journals;
    for (const JournalFile& file : list_journal_files(environment)) {
        if (journals.size() == count) break;
        if (file.finished && wanted && !wanted(file.finished->summary)) continue;
        Result<Recorded> recorded = read_damaged_journal(file.path);
        if (recorded && (!wanted || wanted(summary_of(*recorded)))) journals.push_back(std::move(*recorded));
    }
    sort_newest_first(journals);
    return journals;
}

void prune_journals(const Environment& environment) {
    const fs::file_time_type expired = fs::file_time_type::clock::now() - journals_kept_for;
    std::string index = fmt::format("{}\n", journal_index_header);
    std::error_code failed;
    size_t newer = 0;
    for (const JournalFile& file : list_journal_files(environment)) {
        const bool is_old = ++newer > journals_always_kept && file.written < expired;
        const std::optional<IndexedJournal> entry = file.finished ? file.finished : index_entry_for(file);
        if (!entry || (is_old && !entry->kept && fs::remove(file.path, failed))) continue;
        index += fmt::format("{}\t{}\t{:d}\t{:d}\t{}\n", printable(file.path.stem().string()), entry->size, entry->kept,
                             entry->summary.names_master, printable(entry->summary.command));
    }
    // The index is only a cache: it needs no fsync, and of two writers the last one wins.
    const std::string path = journal_index_path(environment), temporary = fmt::format("{}.{}", path, ::getpid());
    std::ofstream(temporary) << index;
    fs::rename(temporary, path, failed);
    if (failed) fs::remove(temporary, failed);
}

}  // namespace redisctl::changes
