#include "base/text.h"
#include "cli/registry.h"
#include "commands/command.h"
#include "report/schema.h"
#include "session/context.h"

#include <fmt/format.h>

#include <memory>

namespace redisctl {

namespace {

struct SchemaOptions {
    std::vector<std::string> kind;
};

Result<ExitCode> run(Context& context, const SchemaOptions& options) {
    std::string text;
    std::vector<std::string> kinds;
    const schema::Kinds all = cli::document_kinds();
    for (const auto& [name, kind] : all) kinds.emplace_back(name);
    if (options.kind.empty()) {
        for (const std::string& kind : kinds) text += kind + '\n';
    } else if (all.contains(options.kind.front())) {
        text = schema::text_of(all, options.kind.front());
    } else {
        auto meant = nearest(options.kind.front(), kinds);
        return fail(ErrorCode::usage,
                    fmt::format("unknown kind '{}'{}", printable(options.kind.front()),
                                meant ? fmt::format("; did you mean '{}'?", *meant) : std::string()),
                    {}, meant ? Hint("schema", *meant) : Hint("schema"));
    }
    TRY(context.output().write(text));
    return ExitCode::ok;
}

}  // namespace

void bind_schema(Spec& spec) {
    auto options = std::make_shared<SchemaOptions>();
    spec.positionals = {
        {"KIND", "Document kind, as shown in the \"kind\" field (default: list all kinds)", &options->kind}};
    spec.examples = {"redisctl schema", "redisctl schema ReplicationInfo"};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
