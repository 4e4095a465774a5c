#include "commands/command.h"
#include "report/answer.h"
#include "report/fields.h"
#include "report/instance_fields.h"
#include "report/node_columns.h"
#include "session/look.h"

#include <algorithm>

namespace redisctl {

namespace {

const topology::NodePicture* agreed_master(const topology::Picture& picture) {
    const auto found = std::find_if(picture.nodes.begin(), picture.nodes.end(),
                                    [&](const auto& node) { return node.name == picture.master; });
    return picture.master.empty() || found == picture.nodes.end() ? nullptr : &*found;
}

void master_info_fields(Fields& out, const topology::Picture& picture) {
    const topology::NodePicture* master = agreed_master(picture);
    out.instance(picture.name, picture.ns);
    out.text_or_null("master", picture.master, "null if nodes, Sentinels and Services disagree");
    out.add("agreed", !picture.master.empty());
    out.list("witnesses", witness_fields, picture.witnesses).items_defined_as("Witness");
    out.custom("node", to_json(or_empty(master)), is::ref("Node")).null_unless(master != nullptr);
}

output::Table master_table(const topology::Picture& picture) {
    output::Table table{heading(picture),
                        {{"MASTER"},
                         {"ADDRESS"},
                         {"VERSION"},
                         output::numbers("OFFSET"),
                         output::numbers("REPLICAS"),
                         {"REPLID", output::Show::wide_only},
                         {"K8S-NODE", output::Show::wide_only}},
                        {}};
    if (const topology::NodePicture* master = agreed_master(picture); master && master->view)
        table.rows.push_back({master->name, master->address, master->view->version, master->offset,
                              master->view->connected_replicas, master->view->replid, master->k8s_node});
    return table;
}

// Every witness is printed where they disagree, and always with -o wide.
output::Table witness_table(const topology::Picture& picture, bool agreed) {
    const output::Show show = agreed ? output::Show::wide_only : output::Show::always;
    output::Table table{"", {{"SOURCE", show}, {"BY", show}, {"MASTER", show}}, {}};
    for (const topology::Witness& witness : picture.witnesses)
        table.rows.push_back({witness.source, witness.by, witness.says});
    return table;
}

Result<ExitCode> run_master_info(Context& context) {
    TRY_ASSIGN(const Look seen, look(context));
    output::Document document = begin_document("MasterInfo", context, seen);
    bool agreed = true;
    for (const topology::Picture& picture : seen.pictures) {
        const bool known = !picture.master.empty();
        agreed = agreed && known;
        document.add_item(fields_of(master_info_fields, picture).json);
        if (known) document.add_table(master_table(picture));
        if (!known || context.output().settings().format == output::Format::wide)
            document.add_table(witness_table(picture, known));
        if (known) document.add_name(picture.master);
    }
    TRY(context.output().print(document));
    const Answered answered = count_answers(seen);
    if (!agreed && answered.yes > 0) return ExitCode::bad_answer;
    return judged(answered, document.findings(), context.globals());
}

}  // namespace

void bind_master_info(Spec& spec) {
    spec.examples = {"redisctl master-info", "redisctl master-info --instance redis -o name",
                     "redisctl master-info --json"};
    spec.documents = {{"MasterInfo", {schema_of<master_info_fields>}}};
    spec.run = run_master_info;
}

}  // namespace redisctl
