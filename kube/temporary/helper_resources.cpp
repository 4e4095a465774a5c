#include "kube/temporary/helper_resources.h"

#include "kube/json_fields.h"
#include "kube/pod_condition.h"

#include <nlohmann/json.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace redisctl::kube {

namespace {

struct ResourceAmount {
    const char* name;
    std::string request, limit;
};

// parse_quantity() rounds up to whole units, which would make all fractions of a CPU equal.
double in_thousandths(std::string_view quantity) {
    const bool is_milli = quantity.ends_with('m');
    if (is_milli) quantity.remove_suffix(1);
    const auto value = static_cast<double>(parse_quantity(quantity).value_or(0));
    return is_milli ? value : value * 1000;
}

// The pod has one container, so the bounds of pods and of containers mean the same.
void fit_to_limit_ranges(ResourceAmount& amount, const nlohmann::json& limit_ranges) {
    bool has_ratio = false;
    for (const nlohmann::json& range : list_at(limit_ranges, "items")) {
        for (const nlohmann::json& bounds : list_at(member(range, "spec"), "limits")) {
            const std::string least = text_at(member(bounds, "min"), amount.name);
            const std::string most = text_at(member(bounds, "max"), amount.name);
            for (std::string* value : {&amount.request, &amount.limit}) {
                if (!least.empty() && in_thousandths(*value) < in_thousandths(least)) *value = least;
                if (!most.empty() && in_thousandths(*value) > in_thousandths(most)) *value = most;
            }
            if (member(bounds, "maxLimitRequestRatio").contains(amount.name)) has_ratio = true;
        }
    }
    if (has_ratio) amount.request = amount.limit;
}

}  // namespace

nlohmann::json small_resources(const nlohmann::json& limit_ranges, const nlohmann::json& server) {
    constexpr const char* storage = "ephemeral-storage";
    std::vector<ResourceAmount> amounts{{"cpu", "10m", "200m"}, {"memory", "32Mi", "64Mi"}};
    if (member(server, "requests").contains(storage)) amounts.push_back({storage, "16Mi", "64Mi"});
    nlohmann::json resources;
    for (ResourceAmount& amount : amounts) {
        fit_to_limit_ranges(amount, limit_ranges);
        resources["requests"][amount.name] = amount.request;
        resources["limits"][amount.name] = amount.limit;
    }
    return resources;
}

}  // namespace redisctl::kube
