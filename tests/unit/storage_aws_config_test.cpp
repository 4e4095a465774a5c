#include "storage/aws_config.h"
#include "storage/s3.h"
#include "storage/storage.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <map>
#include <random>

using namespace redisctl;
using namespace redisctl::storage;

namespace {

// Reading the configuration sends nothing.
Result<AwsConfig> aws_config_of(std::map<std::string, std::string> variables, const std::string& config = {},
                                const std::string& credentials =
                                    "[default]\naws_access_key_id=file\n"
                                    "aws_secret_access_key=s") {
    const test::TempDir home;
    REQUIRE(write_file(home.path(), ".aws/config", config));
    REQUIRE(write_file(home.path(), ".aws/credentials", credentials));
    variables["HOME"] = home.path();
    return read_aws_config(
        [&](const char* name) { return variables.contains(name) ? std::optional(variables[name]) : std::nullopt; });
}

}  // namespace

TEST_CASE("AWS has a host for each bucket, other stores a path") {
    CHECK(aws_config_of({})->bucket_url("b") == "https://b.s3.us-east-1.amazonaws.com");
    CHECK(aws_config_of({{"AWS_REGION", "eu-west-1"}})->bucket_url("a.b") == "https://s3.eu-west-1.amazonaws.com/a.b");
    CHECK(aws_config_of({}, "[default]\nregion=cn-north-1")->sts_endpoint == "https://sts.cn-north-1.amazonaws.com.cn");
    CHECK(aws_config_of({{"AWS_ENDPOINT_URL", "http://store:9000/\n"}})->bucket_url("b") == "http://store:9000/b");
    CHECK(aws_config_of({}, "[default]\r\ns3 =\r\n  addressing_style = virtual\r\nendpoint_url = https://store\r\n")
              ->bucket_url("b") == "https://b.store");
    CHECK(aws_config_of({}, "[default]\nservices = own\n[services own]\ns3 =\n endpoint_url = https://own")
              ->bucket_url("b") == "https://own/b");
    CHECK(!aws_config_of({{"AWS_ENDPOINT_URL", "store:9000"}}));
}

TEST_CASE("profiles are read as boto3 reads them") {
    CHECK(aws_config_of({{"AWS_PROFILE", "my team"}},
                        "[profile \"my team\"]\naws_access_key_id: id\naws_secret_access_key: a=b")
              ->key_id == "id");
}

TEST_CASE("the parts of an upload are equal, and there are enough of them") {
    for (const uint64_t gibibytes : {0U, 1U, 39U, 100U, 1'000U}) {
        const uint64_t expected = gibibytes << 30U, part = s3_part_bytes(expected, 0);
        const uint64_t parts = std::max<uint64_t>(2 * expected, uint64_t{64} << 30U) / part + 1;
        CHECK(parts <= 10'000);
        CHECK(s3_part_bytes(expected, parts - 1) == part);
    }
}

TEST_CASE("keys in variables come first, then a web identity, then the profile") {
    std::map<std::string, std::string> variables;
    CHECK(aws_config_of(variables)->key_id == "file");
    variables = {{"AWS_WEB_IDENTITY_TOKEN_FILE", "token"}, {"AWS_ROLE_ARN", "role"}};
    CHECK(aws_config_of(variables)->key_id.empty());
    variables["AWS_ACCESS_KEY_ID"] = "variable";
    CHECK(!aws_config_of(variables));
    variables["AWS_SECRET_ACCESS_KEY"] = "s";
    CHECK(aws_config_of(variables)->key_id == "variable");
    CHECK(!aws_config_of({{"AWS_PROFILE", "missing"}}));
    CHECK(!aws_config_of({}, "[default]\nrole_arn = role\nsource_profile = default"));
}

TEST_CASE("any text as a configuration is read or refused") {
    constexpr std::array words{"[",  "]", "default", "[default]",    "=",   " ", "\n",
                               "\n", "#", "s3",      "endpoint_url", "\xff"};
    std::mt19937 random(3);  // NOLINT(cert-msc32-c,cert-msc51-cpp,bugprone-random-generator-seed): repeatable
    for (int i = 0; i < 50; i++) {
        std::string text;
        for (int n = 0; n < 200; n++) text += words[random() % words.size()];
        const Result<AwsConfig> config = aws_config_of({}, text);
        CHECK((config ? config->key_id == "file" : config.error().code == ErrorCode::usage));
    }
}
