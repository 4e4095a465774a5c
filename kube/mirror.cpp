#include "kube/mirror.h"

#include "base/json_parse.h"
#include "base/text.h"
#include "kube/json_fields.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <utility>

namespace redisctl::kube {

namespace {

// Also the longest time for which a silently broken connection hides a change.
constexpr Millis mirror_watch_duration{120'000};
constexpr Millis mirror_retry_interval{5'000}, forbidden_mirror_retry_interval{600'000};

std::string mirror_key(const nlohmann::json& object) {
    const nlohmann::json& metadata = member(object, "metadata");
    return text_at(metadata, "namespace") + "/" + text_at(metadata, "name");
}

std::string mirrored_version(const nlohmann::json& object) {
    return text_at(member(object, "metadata"), "resourceVersion");
}

void store_mirrored(MirroredObjects& objects, const nlohmann::json& object) {
    const std::string key = mirror_key(object);
    objects.texts[key] = dumped(object);
    objects.versions[key] = mirrored_version(object);
}

}  // namespace

std::optional<MirroredObjects> mirrored_objects(const Question& question, const Response& response) {
    const bool is_list = question.access.verb == "list";
    MirroredObjects objects;
    if (response.status == 404 && !is_list) return objects;
    if (response.status != 200) return std::nullopt;
    const nlohmann::json document = parse_json<nlohmann::json>(response.body);
    if (mirrored_version(document).empty()) return std::nullopt;
    if (!is_list) {
        store_mirrored(objects, document);
        return objects;
    }
    if (!text_at(member(document, "metadata"), "continue").empty()) return std::nullopt;
    objects.list_kind = text_at(document, "kind");
    objects.list_version = mirrored_version(document);
    for (const nlohmann::json& item : list_at(document, "items")) store_mirrored(objects, item);
    return objects;
}

Mirror::Mirror(Client& client, Question question, MirroredObjects objects)
    : client_(client), question_(std::move(question)), objects_(std::move(objects)) {
    client_.loop().add(*this);
    start_watch();
}

Mirror::~Mirror() {
    client_.loop().remove(*this);
}

bool Mirror::is_watching() const {
    return watch_ && watch_->answered() && !awaits_first_event_ && !watch_->deadline().passed();
}

Response Mirror::read() {
    was_read_ = true;
    if (!is_list() && objects_.texts.empty()) return {404, R"({"kind":"Status","reason":"NotFound","code":404})"};
    std::string items;
    for (const auto& [key, text] : objects_.texts) {
        if (!items.empty()) items += ',';
        items += text;
    }
    if (!is_list()) return {200, std::move(items)};
    return {200, fmt::format(R"({{"kind":{},"metadata":{{}},"items":[{}]}})", dumped(objects_.list_kind), items)};
}

void Mirror::start_watch() {
    std::string path = question_.path;
    if (!is_list()) {
        // An object's own version may be too old for a watch. Without one, the first event repeats the object.
        path.resize(path.rfind('/'));
        path += "?fieldSelector=" + url_escaped("metadata.name=" + question_.access.name);
        awaits_first_event_ = !objects_.texts.empty();
    }
    was_read_ = false;
    net::Task& owner = *this;
    watch_ = std::make_unique<WatchStream>(client_, std::move(path), question_.access, objects_.list_version,
                                           mirror_watch_duration, owner);
}

void Mirror::advance() {
    using State = WatchStream::State;
    if (!watch_) return;
    const State state = watch_->move([this](std::string_view line) { return apply_event(line); });
    if (state == State::open) return;
    const bool has_served = state == State::ended && was_read_;
    if (has_served && is_list()) return start_watch();

    watch_.reset();
    objects_ = {};
    if (state == State::failed)
        expires_at_ = Deadline::after(forbidden_mirror_retry_interval);
    else
        expires_at_ = Deadline::after(has_served ? Millis(0) : mirror_retry_interval);
}

bool Mirror::apply_event(std::string_view line) {
    const nlohmann::json event = parse_json<nlohmann::json>(line);
    const std::string type = text_at(event, "type");
    const nlohmann::json& object = member(event, "object");
    if (type == "ERROR" || mirrored_version(object).empty()) return false;
    if (is_list()) objects_.list_version = mirrored_version(object);
    if (type == "BOOKMARK") return true;

    awaits_first_event_ = false;
    if (type == "DELETED") {
        objects_.texts.erase(mirror_key(object));
        objects_.versions.erase(mirror_key(object));
    } else {
        store_mirrored(objects_, object);
    }
    return true;
}

}  // namespace redisctl::kube
